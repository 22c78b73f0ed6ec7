using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Collections;

namespace Synod.Api.Redis.Import.Values;

internal sealed class DumpedSet : DumpedValue
{
    public HashSet<byte[]> Members { get; } = new(BytesComparer.Instance);

    public override ValueKind Kind => ValueKind.Set;

    public override bool IsEmpty => Members.Count == 0;

    public override IEnumerable<byte[]> Words => Members;

    public override bool TryApply(string command, byte[][] arguments)
    {
        switch (command)
        {
            case "sadd":
                Members.UnionWith(arguments);
                return true;
            case "srem":
                Members.ExceptWith(arguments);
                return true;
            default:
                return false;
        }
    }
}
