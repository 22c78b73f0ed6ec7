using Synod.Blobs.Ledger;
using Synod.Blobs.Placement;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

/// <summary>A layout or a ledger that contradicts itself would count copies that do not exist.</summary>
public sealed class StoredPlacementTests
{
    private static readonly NodeId First = new(1);
    private static readonly NodeId Stranger = new(9);
    private static readonly Holder[] Holders = [new(First, 1), new(new NodeId(2), 1)];
    private static readonly Layout Sound = new(1, Holders, TableBalance.Run(null, Holders));

    [Fact]
    public void An_impossible_layout_is_refused()
    {
        var bytes = Sound.ToBytes().ToArray();
        ReadOnlyMemory<byte>[] impossible =
        [
            (byte[])[(byte)(bytes[0] + 1), .. bytes[1..]],
            (byte[])[.. bytes, 0],
            new Layout(1, [], null).ToBytes(),
            (Sound with { Holders = [Holders[0], Holders[1] with { Weight = 0 }] }).ToBytes(),
            (Sound with { Holders = [Holders[0], Holders[1] with { Id = Stranger }] }).ToBytes(),
            (Sound with { Table = new ChunkTable(2, [.. Sound.Table!.Slots.Skip(1)]) }).ToBytes(),
        ];

        Assert.Equal(2, Layout.Read(bytes)!.Copies);
        Assert.All(impossible, static each => Assert.Throws<BlobException>(() => Layout.Read(each)));
    }

    [Fact]
    public void Without_a_table_each_holder_owns_every_chunk()
    {
        var read = Layout.Read((Sound with { Table = null }).ToBytes())!;

        Assert.Equal((2, 1, 0), (read.Copies, read.ShareOf(First), read.ShareOf(Stranger)));
        Assert.Equal([First, Holders[1].Id], read.OwnersOf(partition: 7));
    }

    [Fact]
    public void A_ledger_is_inconsistent_if_any_field_contradicts_another()
    {
        var ledger = CopyLedger.Empty.Adopt(1, copies: 2, Holders.Select(static holder => holder.Id));
        CopyLedger[] inconsistent =
        [
            ledger with { Epoch = ledger.Number + 1 },
            ledger with { ChecksFrom = ledger.Epoch + 1 },
            ledger with { Assured = 3 },
            ledger with { Copies = 3 },
            ledger with { Complete = [First] },
            ledger with { OnceComplete = [Stranger] },
            ledger with { Keepers = [First] },
            ledger with { Doubted = [Stranger] },
            ledger with { SkippedEarlier = [Stranger] },
            ledger with { Skips = [new(First, First, false), new(Stranger, First, false)] },
        ];

        Assert.True((ledger with { Assured = 2 }).IsConsistent);
        Assert.All(inconsistent, static each => Assert.False(each.IsConsistent));
    }

    /// <summary>Each version is a write, and a higher epoch repeats the uploads in progress.</summary>
    [Fact]
    public void A_step_without_news_writes_no_version()
    {
        var begun = CopyLedger.Empty.Adopt(1, copies: 2, Holders.Select(static holder => holder.Id));
        var ledger = begun.EndCheck(First, begun).Doubt(Holders[1].Id);
        CopyLedger[] unchanged =
        [
            ledger.Adopt(1, copies: 1, [First]), ledger.BeginCheck(First),
            ledger.EndCheck(First, begun), ledger.EndCheck(Stranger, begun), ledger.Doubt(Stranger),
            ledger.Doubt(Holders[1].Id), ledger.Withdraw(new Skip(First, First, false)), ledger.Forget([Stranger], 9),
        ];

        Assert.All(unchanged, each => Assert.Same(ledger, each));
        Assert.Equal(ledger.Epoch, ledger.Register(Stranger, roll: 1).Epoch);
    }

    [Fact]
    public void A_skipped_copy_stays_missing_through_several_moves()
    {
        NodeId[] holders = [First, new(2), new(3)];
        var begun = CopyLedger.Empty.EndUnknownSkips().Adopt(1, copies: 3, holders);
        var settled = holders.Aggregate(begun, (ledger, holder) => ledger.EndCheck(holder, begun));

        var moved = settled.Open(new Skip(First, holders[1], IsMajor: false)).Adopt(2, 3, holders).Adopt(3, 3, holders);

        Assert.Equal((2, 1), (Tolerance.Of(settled, static _ => true), Tolerance.Of(moved, static _ => true)));
    }
}
