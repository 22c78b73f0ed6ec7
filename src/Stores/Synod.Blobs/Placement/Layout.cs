using Synod.Blobs.Chunks;
using Synod.Blobs.Ledger;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>
/// Says where chunks belong. It is in one register, which the leader changes. A member with an old layout wastes work,
/// but loses no copy (decision 0058).
/// </summary>
/// <param name="Number">Counts the layouts from 1.</param>
/// <param name="Holders">The members with a share, in order of their numbers.</param>
/// <param name="Table">Null if each holder owns all chunks.</param>
internal sealed record Layout(ulong Number, IReadOnlyList<Holder> Holders, ChunkTable? Table)
{
    /// <summary>It differs from the formats of all other payloads.</summary>
    private const byte Format = 3;

    /// <summary>The <see cref="MemberRoll"/> that it follows.</summary>
    public (ulong Origin, ulong Number) Roll { get; init; }

    public int Copies => Table?.Copies ?? Holders.Count;

    public Holder? Find(NodeId member) => Holders.FirstOrDefault(holder => holder.Id == member);

    public IReadOnlyList<NodeId> OwnersOf(int partition) =>
        Table?[partition] ?? [.. Holders.Select(static holder => holder.Id)];

    public IReadOnlyList<NodeId> OwnersOf(ChunkId id) => OwnersOf(ChunkTable.PartitionOf(id));

    /// <summary>The part of all chunks that a member owns.</summary>
    public double ShareOf(NodeId member) => Find(member) is null ? 0
        : Table is null ? 1
        : Table.PartitionsOf(member) / (double)ChunkTable.Partitions;

    /// <summary>Returns the ledger itself if it has this layout or a later one.</summary>
    public CopyLedger AdoptedBy(CopyLedger ledger) =>
        ledger.Adopt(Number, Copies, Holders.Select(static holder => holder.Id));

    /// <summary>Returns null for a register that is empty.</summary>
    public static Layout? Read(ReadOnlyMemory<byte>? payload)
    {
        if (payload is not { } bytes)
        {
            return null;
        }
        var r = new ByteReader(bytes);
        var (format, number, roll) = (r.U8(), r.U64(), (r.U64(), r.U64()));
        r.Skip(1); // Stored layouts have a byte that is no longer used.
        List<Holder> holders = [];
        for (var left = r.U8(); left > 0; left--)
        {
            holders.Add(new Holder(new NodeId(r.U8()), r.I64(), HolderReport.ReadZone(ref r)));
        }
        var slots = Array.ConvertAll(r.Bytes().ToArray(), static owner => new NodeId(owner));
        var copies = Math.Min(ChunkTable.CopiesMax, holders.Count);
        return format == Format && !r.IsBad && r.IsAtEnd && copies > 0 && holders.TrueForAll(static h => h.Weight > 0)
            && (slots.Length == 0 || slots.Length == copies * ChunkTable.Partitions)
            && !slots.Except(holders.Select(static holder => holder.Id)).Any()
            ? new(number, holders, slots.Length == 0 ? null : new(copies, slots)) { Roll = roll }
            : throw new BlobException(BlobFailure.Unavailable, "The layout has an unknown format; upgrade this node.");
    }

    /// <summary>The number of a member has one byte.</summary>
    public ReadOnlyMemory<byte> ToBytes()
    {
        var w = new ByteWriter();
        w.U8(Format);
        w.U64(Number);
        w.U64(Roll.Origin);
        w.U64(Roll.Number);
        w.U8(checked((byte)Copies)); // Readers skip this byte.
        w.U8(checked((byte)Holders.Count));
        foreach (var holder in Holders)
        {
            w.U8(checked((byte)holder.Id.Number));
            w.I64(holder.Weight);
            HolderReport.WriteZone(w, holder.Zone);
        }
        w.Bytes([.. Table?.Slots.Select(static owner => (byte)owner.Number) ?? []]);
        return w.Memory;
    }
}
