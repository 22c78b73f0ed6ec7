using Synod.Blobs.Chunks;
using Synod.Blobs.Placement;
using Synod.Contracts.Messages;

namespace Synod.Blobs.Maintenance;

/// <summary>Where a holder continues to read. The default value asks for a census that has not begun yet.</summary>
/// <param name="Run">Names the process of the voter, because each one counts from 1.</param>
/// <param name="Census">The number of the earliest census that may answer.</param>
/// <param name="Partition">The next partition.</param>
/// <param name="Offset">The chunks of it that this census has already given.</param>
internal readonly record struct CensusCursor(ulong Run, ulong Census, int Partition, int Offset);

/// <summary>A question to a <see cref="Census"/>, or its answer.</summary>
/// <param name="Cursor">In an answer: that of the next question.</param>
/// <param name="Chunks">In a question: chunks that no member has. In an answer: those that lists name.</param>
/// <param name="Wanted">In a question: one bit for each partition.</param>
internal sealed record CensusPage(
    CensusCursor Cursor, IReadOnlyList<KeyValuePair<ChunkId, ChunkUse>> Chunks, ReadOnlyMemory<byte> Wanted = default)
{
    /// <summary>A page has 132 KiB.</summary>
    public const int ChunksMax = 4096;

    /// <summary>In a question: the chunks on the holder's disk, or null.</summary>
    public ShareDigests? Held { get; init; }

    /// <summary>In an answer: a bit for each section that is left out, because its digest matches.</summary>
    public ulong EqualSections { get; init; }

    public bool IsLast => Cursor.Partition == ChunkTable.Partitions;

    public static byte[] BitsOf(IEnumerable<int> partitions)
    {
        var bits = new byte[ChunkTable.Partitions / 8];
        foreach (var partition in partitions)
        {
            bits[partition / 8] |= (byte)(1 << (partition % 8));
        }
        return bits;
    }

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static CensusPage? Read(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var (cursor, wanted) = (new CensusCursor(r.U64(), r.U64(), (int)r.U32(), (int)r.U32()), r.Bytes());
        var entries = r.Bytes().Span;
        var equalSections = r.U64();
        var held = r.IsAtEnd ? null : ShareDigests.Read(ref r);
        List<KeyValuePair<ChunkId, ChunkUse>> chunks = [];
        for (; entries.Length > ChunkId.Bytes; entries = entries[(ChunkId.Bytes + 1)..])
        {
            chunks.Add(new(ChunkId.Read(entries), (ChunkUse)entries[ChunkId.Bytes]));
        }
        return !r.IsBad && entries.IsEmpty && cursor is { Partition: >= 0 and <= ChunkTable.Partitions, Offset: >= 0 }
            ? new CensusPage(cursor, chunks, wanted) { EqualSections = equalSections, Held = held }
            : null;
    }

    public bool Wants(int partition) =>
        partition / 8 < Wanted.Length && (Wanted.Span[partition / 8] & (1 << (partition % 8))) != 0;

    public ReadOnlyMemory<byte> ToBytes()
    {
        var w = new ByteWriter();
        w.U64(Cursor.Run);
        w.U64(Cursor.Census);
        w.U32((uint)Cursor.Partition);
        w.U32((uint)Cursor.Offset);
        w.Bytes(Wanted.Span);
        w.Bytes([.. Chunks.SelectMany(static chunk => chunk.Key.ToBytes().Append((byte)chunk.Value))]);
        w.U64(EqualSections);
        Held?.Write(w);
        return w.Memory;
    }
}
