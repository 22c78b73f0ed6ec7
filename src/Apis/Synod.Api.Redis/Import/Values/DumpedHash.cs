using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Collections;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Import.Values;

internal sealed class DumpedHash : DumpedValue
{
    /// <summary>Each field has its place, because Redis lists a small hash in the order of insertion.</summary>
    private readonly Dictionary<byte[], (long Place, byte[] Value)> _fields = new(BytesComparer.Instance);
    private long _nextPlace;

    public override ValueKind Kind => ValueKind.Hash;

    public override bool IsEmpty => _fields.Count == 0;

    public override IEnumerable<byte[]> Words => _fields.OrderBy(static pair => pair.Value.Place)
        .SelectMany(static pair => new[] { pair.Key, pair.Value.Value });

    public override bool TryApply(string command, byte[][] arguments)
    {
        switch (command, arguments)
        {
            case ("hset" or "hmset", _) when arguments.Length % 2 == 0:
                for (var i = 0; i < arguments.Length; i += 2)
                {
                    Put(arguments[i], arguments[i + 1]);
                }
                return true;
            case ("hsetnx", [var field, var value]):
                _fields.TryAdd(field, (_nextPlace++, value));
                return true;
            case ("hdel", _):
                Array.ForEach(arguments, field => _fields.Remove(field));
                return true;
            case ("hincrby", [var field, var step]) when Numbers.TryRead(step, out long change)
                && Numbers.TryRead(_fields.GetValueOrDefault(field).Value ?? "0"u8, out long old)
                && (Int128)old + change == unchecked(old + change):
                Put(field, RdbInput.TextOf(old + change));
                return true;
            default:
                return false;
        }
    }

    private void Put(byte[] field, byte[] value) =>
        _fields[field] = (_fields.TryGetValue(field, out var old) ? old.Place : _nextPlace++, value);
}
