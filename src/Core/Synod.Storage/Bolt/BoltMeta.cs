using System.Buffers.Binary;
using Synod.Paxos;

namespace Synod.Storage.Bolt;

/// <summary>
/// The meta record of a file. Pages 0 and 1 each contain one. The undamaged one with the higher transaction is valid.
/// </summary>
/// <param name="PageBytes">The page size.</param>
/// <param name="Root">The root page of the bucket that holds all others.</param>
/// <param name="FreeList">The page that lists unused pages.</param>
/// <param name="Pages">The number of pages.</param>
/// <param name="Transaction">The transaction that wrote it.</param>
internal readonly record struct BoltMeta(uint PageBytes, ulong Root, ulong FreeList, ulong Pages, ulong Transaction)
{
    /// <summary>The size of a meta record. It follows a page header.</summary>
    public const int Bytes = ChecksumOffset + sizeof(ulong);

    private const uint Magic = 0xED0CDAED;
    private const uint Version = 2;
    private const int ChecksumOffset = 56;

    public void Write(Span<byte> into)
    {
        into[..Bytes].Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(into, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(into[4..], Version);
        BinaryPrimitives.WriteUInt32LittleEndian(into[8..], PageBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(into[16..], Root);
        BinaryPrimitives.WriteUInt64LittleEndian(into[32..], FreeList);
        BinaryPrimitives.WriteUInt64LittleEndian(into[40..], Pages);
        BinaryPrimitives.WriteUInt64LittleEndian(into[48..], Transaction);
        BinaryPrimitives.WriteUInt64LittleEndian(into[ChecksumOffset..], Checksum(into));
    }

    /// <summary>Whether the bytes are a meta record, damaged or not.</summary>
    public static bool HasMagic(ReadOnlySpan<byte> from) =>
        from.Length >= Bytes && BinaryPrimitives.ReadUInt32LittleEndian(from) == Magic;

    /// <summary>Reads a record.</summary>
    /// <returns>Null if the record is damaged or has an unknown format version.</returns>
    public static BoltMeta? Read(ReadOnlySpan<byte> from)
    {
        if (!HasMagic(from) || BinaryPrimitives.ReadUInt32LittleEndian(from[4..]) != Version
            || BinaryPrimitives.ReadUInt64LittleEndian(from[ChecksumOffset..]) != Checksum(from))
        {
            return null;
        }
        return new BoltMeta(
            BinaryPrimitives.ReadUInt32LittleEndian(from[8..]), BinaryPrimitives.ReadUInt64LittleEndian(from[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(from[32..]), BinaryPrimitives.ReadUInt64LittleEndian(from[40..]),
            BinaryPrimitives.ReadUInt64LittleEndian(from[48..]));
    }

    private static ulong Checksum(ReadOnlySpan<byte> record) => Fnv1a.Of(record[..ChecksumOffset]);
}
