using Synod.Blobs.Ledger;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

public sealed class CopyLedgerTests
{
    private static readonly NodeId First = new(1);
    private static readonly NodeId Second = new(2);
    private static readonly NodeId Third = new(3);

    [Fact]
    public void A_join_costs_no_tolerance_but_further_copies_count_only_when_they_exist()
    {
        Assert.Equal(2, Tolerated(Moved(Settled(3), holders: 9)));
        Assert.Equal(0, Tolerated(Moved(Settled(1), holders: 3)));
        Assert.Equal(2, Tolerated(Checked(Moved(Settled(1), holders: 3))));
    }

    [Fact]
    public void A_layout_that_a_member_has_not_seen_can_have_had_more_copies()
    {
        var three = Settled(3);

        Assert.False(three.Register(First, roll: 1).MayHaveFewerCopiesThan(three));
        Assert.False(Moved(three, holders: 4).MayHaveFewerCopiesThan(three));
        Assert.True(Moved(three, holders: 2).MayHaveFewerCopiesThan(three));
        Assert.True(Moved(Moved(three, holders: 4), holders: 5).MayHaveFewerCopiesThan(three));
        Assert.True(three.MayHaveFewerCopiesThan(null));
    }

    [Fact]
    public void A_dead_member_counts_once_until_all_others_have_its_share()
    {
        var dead = new NodeId(5);
        var skipped = Settled(5).Open(new Skip(dead, First, IsMajor: false));
        Assert.Equal(1, Tolerated(skipped, dead));
        Assert.Equal(1, Tolerated(Moved(skipped, holders: 4), dead));
        Assert.Equal(2, Tolerated(Checked(Moved(skipped, holders: 4)), dead));
    }

    [Fact]
    public void A_restarted_member_counts_after_its_own_check_unless_a_move_goes_on()
    {
        var restarted = Settled(3).Register(First, roll: 1);
        Assert.Equal(1, Tolerated(restarted));
        Assert.Equal(2, Tolerated(restarted.EndCheck(First, restarted)));

        var moving = Moved(Settled(3), holders: 6).Register(First, roll: 1);
        Assert.Equal(1, Tolerated(moving.EndCheck(First, moving)));
        Assert.Equal(2, Tolerated(Checked(moving)));
    }

    [Fact]
    public void A_restart_beside_a_dead_member_costs_nothing_after_the_check()
    {
        var restarted = Settled(5).Register(First, roll: 1);

        Assert.Equal(1, Tolerated(restarted.EndCheck(First, restarted), silent: Second));
    }

    [Fact]
    public void Skips_cost_one_copy_together_and_a_check_removes_only_those_that_it_has_closed()
    {
        var skipped = Settled(3).Open(new Skip(First, Third, false)).Open(new Skip(Second, Third, false));
        Assert.Equal(1, Tolerated(skipped));
        Assert.Equal(2, Tolerated(Checked(skipped)));

        var begun = skipped.Withdraw(new Skip(Second, Third, false)).BeginCheck(First);
        Assert.Equal(1, Tolerated(begun.Open(new Skip(First, Third, false)).EndCheck(First, begun)));
    }

    [Fact]
    public void A_skip_admits_no_chunk_after_its_owner_has_closed_it()
    {
        var skip = new Skip(First, Second, IsMajor: false);
        var ledger = Settled(3).Open(skip);

        Assert.True(ledger.Admits(ledger.Epoch, [skip]));
        Assert.False(ledger.BeginCheck(First).Admits(ledger.Epoch, [skip]));
    }

    [Fact]
    public void A_check_from_before_a_move_or_beside_unknown_skips_does_not_count()
    {
        var begun = Settled(3);
        Assert.Empty(Moved(begun, holders: 4).EndCheck(First, begun).Complete);

        var early = Checked(Moved(CopyLedger.Empty, holders: 3));
        Assert.Equal(0, Tolerated(early.EndUnknownSkips().EndCheck(First, early)));
    }

    [Fact]
    public void Unknown_skips_cost_one_copy_until_they_end_once()
    {
        var early = Checked(Moved(CopyLedger.Empty, holders: 5));
        var ended = Checked(early.EndUnknownSkips());

        Assert.Equal(1, Tolerated(early));
        Assert.Equal(0, Tolerated(early, silent: Third));
        Assert.Equal(2, Tolerated(ended));
        Assert.Same(ended, ended.EndUnknownSkips());
    }

    [Fact]
    public void Only_a_list_that_is_as_new_as_every_registration_drops_a_reader()
    {
        var ledger = Settled(3).Register(Third, roll: 7);

        Assert.Contains(Third, ledger.Forget([Third], roll: 6).Readers);
        Assert.DoesNotContain(Third, ledger.Forget([Third], roll: 7).Readers);
    }

    [Fact]
    public void A_ledger_survives_its_encoding_and_a_cut_or_inconsistent_one_is_refused()
    {
        var ledger = Moved(Settled(3).Open(new Skip(First, Second, false)), holders: 5)
            .Register(Second, roll: 7)
            .Open(new Skip(Third, First, IsMajor: true));
        ledger = ledger.EndCheck(First, ledger) with { Origin = 9 };
        var bytes = LedgerCodec.Write(ledger);

        Assert.Equivalent(ledger, LedgerCodec.Read(bytes), strict: true);
        Assert.Throws<BlobException>(() => LedgerCodec.Read(bytes[..^1]));
        Assert.Throws<BlobException>(() => LedgerCodec.Read(LedgerCodec.Write(ledger with { Assured = 4 })));
    }

    private static int Tolerated(CopyLedger ledger, NodeId silent = default) =>
        Tolerance.Of(ledger, member => member != silent);

    private static CopyLedger Settled(int holders) => Checked(Moved(CopyLedger.Empty.EndUnknownSkips(), holders));

    private static CopyLedger Moved(CopyLedger ledger, int holders) => ledger.Adopt(
        ledger.Layout + 1, Math.Min(3, holders), Enumerable.Range(1, holders).Select(static n => new NodeId((uint)n)));

    private static CopyLedger Checked(CopyLedger ledger) => ledger.Holders.Aggregate(ledger, static (each, holder) =>
    {
        var begun = each.BeginCheck(holder);
        return begun.EndCheck(holder, begun);
    });
}
