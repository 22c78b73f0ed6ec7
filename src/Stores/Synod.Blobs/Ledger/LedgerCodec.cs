using System.Collections.Immutable;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>The payload of the ledger's register. The number of a member has one byte.</summary>
internal static class LedgerCodec
{
    /// <summary>It differs from the formats of all other payloads.</summary>
    private const byte Format = 4;

    public static CopyLedger Read(ReadOnlyMemory<byte>? payload)
    {
        if (payload is not { } bytes)
        {
            return CopyLedger.Empty;
        }
        var r = new ByteReader(bytes);
        var format = r.U8();
        var ledger = new CopyLedger
        {
            Origin = r.U64(),
            Number = r.U64(),
            Epoch = r.U64(),
            ChecksFrom = r.U64(),
            Roll = r.U64(),
            Layout = r.U64(),
            Copies = r.U8(),
            Assured = r.U8(),
            HasUnknownSkips = r.Flag(),
            Readers = ReadMembers(ref r),
            Holders = ReadMembers(ref r),
            Complete = ReadMembers(ref r),
            OnceComplete = ReadMembers(ref r),
            Keepers = ReadMembers(ref r),
            Doubted = ReadMembers(ref r),
            SkippedEarlier = ReadMembers(ref r),
            Skips = ReadSkips(ref r),
        };
        return format == Format && !r.IsBad && r.IsAtEnd && ledger.IsConsistent ? ledger : throw new BlobException(
            BlobFailure.Unavailable, "The ledger of copies has an unknown format; upgrade this node.");
    }

    public static ReadOnlyMemory<byte> Write(CopyLedger ledger)
    {
        var w = new ByteWriter(128);
        w.U8(Format);
        w.U64(ledger.Origin);
        w.U64(ledger.Number);
        w.U64(ledger.Epoch);
        w.U64(ledger.ChecksFrom);
        w.U64(ledger.Roll);
        w.U64(ledger.Layout);
        w.U8(checked((byte)ledger.Copies));
        w.U8(checked((byte)ledger.Assured));
        w.U8(ByteOf(ledger.HasUnknownSkips));
        Write(w, ledger.Readers);
        Write(w, ledger.Holders);
        Write(w, ledger.Complete);
        Write(w, ledger.OnceComplete);
        Write(w, ledger.Keepers);
        Write(w, ledger.Doubted);
        Write(w, ledger.SkippedEarlier);
        w.U32((uint)ledger.Skips.Count);
        foreach (var skip in ledger.Skips)
        {
            w.U8(ByteOf(skip.Owner));
            w.U8(ByteOf(skip.Uploader));
            w.U8(ByteOf(skip.IsMajor));
        }
        return w.Memory;
    }

    private static byte ByteOf(bool flag) => flag ? (byte)1 : (byte)0;

    private static byte ByteOf(NodeId member) => checked((byte)member.Number);

    private static void Write(ByteWriter writer, ImmutableSortedSet<NodeId> members) =>
        writer.Bytes([.. members.Select(ByteOf)]);

    private static ImmutableSortedSet<NodeId> ReadMembers(ref ByteReader reader) =>
        [.. reader.Bytes().ToArray().Select(static number => new NodeId(number))];

    private static ImmutableSortedSet<Skip> ReadSkips(ref ByteReader reader)
    {
        List<Skip> skips = [];
        for (var left = reader.U32(); left > 0 && !reader.IsBad; left--)
        {
            skips.Add(new Skip(new NodeId(reader.U8()), new NodeId(reader.U8()), reader.Flag()));
        }
        return [.. skips];
    }
}
