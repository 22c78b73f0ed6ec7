using System.Buffers.Binary;
using Synod.Registers;

namespace Synod.Blobs.Metadata;

/// <summary>
/// The only change of the object store's registers: an expected version, followed by the new payload.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CompareAndSet : IChangeFunction
{
    internal const ulong AnyVersion = ulong.MaxValue;

    private static readonly byte[] Written = [1];

    /// <inheritdoc/>
    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
    {
        if (!BinaryPrimitives.TryReadUInt64LittleEndian(change, out var expected)
            || (expected != AnyVersion && expected != VersionOf(current)))
        {
            return default;
        }
        var result = new ChangeResult { Writes = true, Outcome = Written };
        return change.Length == sizeof(ulong) ? result : result with { Payload = change[sizeof(ulong)..].ToArray() };
    }

    /// <inheritdoc/>
    public bool TakesSpace(ReadOnlySpan<byte> change) => change.Length > sizeof(ulong);

    internal static ulong VersionOf(in RegisterView view) => view.Payload is null ? 0 : view.Version;

    internal static byte[] Encode(ulong expected, ReadOnlySpan<byte> payload)
    {
        var change = new byte[sizeof(ulong) + payload.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(change, expected);
        payload.CopyTo(change.AsSpan(sizeof(ulong)));
        return change;
    }
}
