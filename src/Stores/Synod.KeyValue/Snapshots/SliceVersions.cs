using Synod.Contracts.Messages;

namespace Synod.KeyValue.Snapshots;

/// <summary>A version of a key in a slice. Its memory is that of the slice.</summary>
/// <param name="Key">The key.</param>
/// <param name="IsDeleted">Whether the version is a deletion.</param>
/// <param name="Lease">The lease, or 0.</param>
/// <param name="Value">Null if no member had the value any more.</param>
internal readonly record struct SliceVersion(
    ReadOnlyMemory<byte> Key, bool IsDeleted, long Lease, ReadOnlyMemory<byte>? Value);

/// <summary>
/// Reads the versions that a <see cref="StoreCursor"/> has written, without building a store. The last version of each
/// key is its present one. All formats have the same slices of keys and events.
/// </summary>
internal static class SliceVersions
{
    /// <summary>The mod revision, the create revision and the version.</summary>
    private const int NumbersOfKey = 3;

    /// <returns>False if the slice is malformed.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> slice, Action<SliceVersion> take)
    {
        var reader = new ByteReader(slice);
        var kind = (StoreSlice)reader.U8();
        while (kind is StoreSlice.Keys or StoreSlice.Events && !reader.IsAtEnd)
        {
            var version = kind == StoreSlice.Keys ? ReadKey(ref reader) : ReadEvent(ref reader);
            if (!reader.IsBad)
            {
                take(version);
            }
        }
        return !reader.IsBad && kind is >= StoreSlice.Head and <= StoreSlice.Access;
    }

    private static SliceVersion ReadKey(ref ByteReader reader)
    {
        reader.Skip(NumbersOfKey * sizeof(long));
        var lease = reader.I64();
        return new SliceVersion(reader.Bytes(), IsDeleted: false, lease, ReadValue(ref reader));
    }

    private static SliceVersion ReadEvent(ref ByteReader reader)
    {
        var isDeleted = reader.Flag();
        reader.Skip(sizeof(long)); // The revision.
        var key = reader.Bytes();
        return isDeleted
            ? new SliceVersion(key, IsDeleted: true, Lease: 0, ReadOnlyMemory<byte>.Empty)
            : new SliceVersion(key, IsDeleted: false, reader.I64(), ReadValue(ref reader));
    }

    private static ReadOnlyMemory<byte>? ReadValue(ref ByteReader reader)
    {
        var ahead = reader;
        if (ahead.U32() != StoreCursor.LostMark)
        {
            return reader.Bytes();
        }
        reader.Skip(3 * sizeof(uint)); // The mark, the length and the checksum.
        return null;
    }
}
