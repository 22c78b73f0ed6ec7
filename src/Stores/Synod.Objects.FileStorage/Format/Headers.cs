using System.Buffers.Binary;

namespace Synod.Objects.FileStorage.Format;

/// <summary>The fixed part of a transaction. All numbers of the format are big-endian.</summary>
/// <param name="Tid">The number of the transaction.</param>
/// <param name="Length">All bytes of the transaction without the last eight, which repeat the length.</param>
/// <param name="Status">A character.</param>
/// <param name="UserBytes">The length of the user name, which follows the header.</param>
/// <param name="DescriptionBytes">The length of the description, which follows the user name.</param>
/// <param name="ExtensionBytes">The length of the extension, which follows the description.</param>
internal readonly record struct TransactionHeader(
    ulong Tid, ulong Length, byte Status, ushort UserBytes, ushort DescriptionBytes, ushort ExtensionBytes)
{
    public const int Bytes = 23;

    /// <summary>Where the length is.</summary>
    public const int LengthOffset = 8;

    /// <summary>Where the status is.</summary>
    public const int StatusOffset = 16;

    /// <summary>The transaction was voted on, but not committed. The file ends with it.</summary>
    public const byte Unfinished = (byte)'c';

    /// <summary>The transaction was undone by a very old version of ZODB. Its records do not count.</summary>
    public const byte Undone = (byte)'u';

    /// <summary>The bytes before the first record.</summary>
    public int AllBytes => Bytes + UserBytes + DescriptionBytes + ExtensionBytes;

    public static TransactionHeader Read(ReadOnlySpan<byte> from) => new(
        BinaryPrimitives.ReadUInt64BigEndian(from), BinaryPrimitives.ReadUInt64BigEndian(from[LengthOffset..]),
        from[StatusOffset], BinaryPrimitives.ReadUInt16BigEndian(from[17..]),
        BinaryPrimitives.ReadUInt16BigEndian(from[19..]), BinaryPrimitives.ReadUInt16BigEndian(from[21..]));

    public void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteUInt64BigEndian(into, Tid);
        BinaryPrimitives.WriteUInt64BigEndian(into[LengthOffset..], Length);
        into[StatusOffset] = Status;
        BinaryPrimitives.WriteUInt16BigEndian(into[17..], UserBytes);
        BinaryPrimitives.WriteUInt16BigEndian(into[19..], DescriptionBytes);
        BinaryPrimitives.WriteUInt16BigEndian(into[21..], ExtensionBytes);
    }
}

/// <summary>The fixed part of a record. The content follows, or the place of an older record that has it.</summary>
/// <param name="Oid">The object.</param>
/// <param name="Tid">The transaction.</param>
/// <param name="Previous">The place of the object's previous record, or 0.</param>
/// <param name="Transaction">The place of the transaction.</param>
/// <param name="DataBytes">The length of the content; 0 if the place of an older record follows.</param>
internal readonly record struct RecordHeader(ulong Oid, ulong Tid, long Previous, long Transaction, ulong DataBytes)
{
    public const int Bytes = 42;

    /// <summary>The length of the place of an older record. It is 0 for a deleted object.</summary>
    public const int PlaceBytes = 8;

    private const int VersionOffset = 32;

    /// <summary>Reads a header.</summary>
    /// <returns>False if it has a version, which ZODB has not supported since 2009.</returns>
    public static bool TryRead(ReadOnlySpan<byte> from, out RecordHeader header)
    {
        header = new RecordHeader(
            BinaryPrimitives.ReadUInt64BigEndian(from), BinaryPrimitives.ReadUInt64BigEndian(from[8..]),
            BinaryPrimitives.ReadInt64BigEndian(from[16..]), BinaryPrimitives.ReadInt64BigEndian(from[24..]),
            BinaryPrimitives.ReadUInt64BigEndian(from[34..]));
        return BinaryPrimitives.ReadUInt16BigEndian(from[VersionOffset..]) == 0;
    }

    public void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteUInt64BigEndian(into, Oid);
        BinaryPrimitives.WriteUInt64BigEndian(into[8..], Tid);
        BinaryPrimitives.WriteInt64BigEndian(into[16..], Previous);
        BinaryPrimitives.WriteInt64BigEndian(into[24..], Transaction);
        BinaryPrimitives.WriteUInt16BigEndian(into[VersionOffset..], 0);
        BinaryPrimitives.WriteUInt64BigEndian(into[34..], DataBytes);
    }
}
