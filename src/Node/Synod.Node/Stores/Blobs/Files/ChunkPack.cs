using System.Buffers.Binary;
using System.Globalization;
using Synod.Blobs.Chunks;
using Synod.Contracts.Memory;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>A chunk with the checksum that is stored for it. The two differ if the chunk is damaged.</summary>
internal readonly record struct PackedChunk(ChunkId Id, ReadOnlyMemory<byte> Content, uint Checksum);

/// <summary>
/// A file with several short chunks, which never changes. A table precedes the contents. Each entry has address,
/// offset, length and checksum, and the file's name has their count. So damage affects only the chunks that it hits.
/// </summary>
internal sealed record ChunkPack(ulong Number, int Count)
{
    public const int ChunksMax = 128;

    /// <summary>The most content. The deletion of one chunk writes the others again.</summary>
    public const int BytesMax = 2 << 20;

    /// <summary>The longest chunk in a pack. A longer one costs more than its own file does.</summary>
    public const int ChunkBytesMax = BytesMax / 8;

    private const int OffsetAt = ChunkId.Bytes;
    private const int LengthAt = OffsetAt + sizeof(int);
    private const int ChecksumAt = LengthAt + sizeof(int);
    private const int EntryBytes = ChecksumAt + sizeof(uint);

    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Number:x16}-{Count}");

    /// <summary>Returns null if the name is not that of a pack.</summary>
    public static ChunkPack? Parse(string name) =>
        name.Split('-') is [var first, var second]
        && ulong.TryParse(first, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
        && count is > 0 and <= ChunksMax && new ChunkPack(number, count) is var pack && pack.Name == name
            ? pack
            : null;

    /// <summary>The bytes of the file.</summary>
    public static List<ReadOnlyMemory<byte>> PartsOf(IReadOnlyList<PackedChunk> chunks)
    {
        var table = new byte[chunks.Count * EntryBytes];
        List<ReadOnlyMemory<byte>> parts = [table];
        var offset = table.Length;
        foreach (var (id, content, checksum) in chunks)
        {
            var entry = table.AsSpan((parts.Count - 1) * EntryBytes);
            id.ToBytes().CopyTo(entry);
            BinaryPrimitives.WriteInt32LittleEndian(entry[OffsetAt..], offset);
            BinaryPrimitives.WriteInt32LittleEndian(entry[LengthAt..], content.Length);
            BinaryPrimitives.WriteUInt32LittleEndian(entry[ChecksumAt..], checksum);
            parts.Add(content);
            offset += content.Length;
        }
        return parts;
    }

    /// <summary>Reads the table, without the entries that point outside the file.</summary>
    public List<Entry> ReadTable(IOpenFile file)
    {
        var (table, fileBytes) = (new byte[Count * EntryBytes], file.Length);
        var entries = new List<Entry>(Count);
        file.Read(0, table.AsSpan(0, (int)Math.Min(table.Length, fileBytes)));
        for (var rest = table.AsSpan(); !rest.IsEmpty; rest = rest[EntryBytes..])
        {
            var entry = new Entry(
                ChunkId.Read(rest), BinaryPrimitives.ReadInt32LittleEndian(rest[OffsetAt..]),
                BinaryPrimitives.ReadInt32LittleEndian(rest[LengthAt..]),
                BinaryPrimitives.ReadUInt32LittleEndian(rest[ChecksumAt..]));
            if (entry is { Offset: > 0, Length: > 0 and <= ChunkBytesMax } && entry.Offset <= fileBytes - entry.Length)
            {
                entries.Add(entry);
            }
        }
        return entries;
    }

    public readonly record struct Entry(ChunkId Id, int Offset, int Length, uint Checksum)
    {
        public PackedChunk Read(IOpenFile file)
        {
            var content = LentMemory.Rent(Length);
            file.Read(Offset, content.Span);
            return new PackedChunk(Id, content, Checksum);
        }
    }
}
