using Synod.Blobs.Ledger;
using Synod.Blobs.Placement;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

[Trait("Category", "Slow")]
public sealed class PlacementViewTests
{
    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromMinutes(10);
    private static readonly Instant LeaseEnd = new(1);

    [Fact]
    public void A_dead_member_keeps_its_share_for_the_delay()
    {
        Assert.Null(Silent(Settled(5), 5, ReplaceAfter / 2).NextLayout());
        Assert.Equal(0, Silent(Settled(5), 5, ReplaceAfter).NextLayout()!.ShareOf(new(5)));
    }

    [Fact]
    public void The_status_needs_a_lease_on_the_ledger_and_counts_only_registered_processes()
    {
        var view = Settled(5);

        Assert.Equal(2, view.FailuresToleratedAt(default));
        Assert.Equal(0, view.FailuresToleratedAt(LeaseEnd));
        Assert.Equal(0, (view with { Ledger = null }).FailuresToleratedAt(default));
        Assert.Equal(1, Report(view, 2, static r => r with { IsRegistered = false }).FailuresToleratedAt(default));
    }

    [Fact]
    public void A_report_has_its_fields_where_the_last_release_has_them()
    {
        // Unused bytes follow the start and the middle.
        var start = "100000000000" + $"01{Long(100)}{Long(900)}" + $"{Long(1)}{Long(0)}{Long(0)}";
        var middle = $"{Long(0)}{Long(0)}{Long(0)}00" + $"{Long(1)}0000";
        var own = Settled(3).Members[0].Report!;

        var released = HolderReport.Read(Convert.FromHexString($"{start}0000{middle}{Long(0)}0100{Long(1)}01"));

        Assert.Equal(own, released);
        Assert.Equal($"{start}0000{middle}{Long(0)}0000{Long(1)}01", Convert.ToHexString(own.ToPacket().Span));

        static string Long(long number) => Convert.ToHexString(BitConverter.GetBytes(number));
    }

    [Fact]
    public void The_first_layout_is_near_the_equal_shares_of_a_restore()
    {
        var equal = TableBalance.Run(null, [.. Settled(5).Members.Select(static member => new Holder(member.Id, 1))]);
        var view = Report(Settled(5) with { Layout = null }, 2, static r => r with { Space = new(100, 910) });

        var table = view.NextLayout()!.Table!;

        Assert.InRange(Enumerable.Range(0, ChunkTable.Partitions).Sum(p => table[p].Except(equal[p]).Count()), 0, 40);
    }

    [Fact]
    [Checklist("44")]
    public void Absurd_figures_of_a_peer_do_not_stop_a_member()
    {
        var view =
            Report(Settled(3), 2, static r => r with { Wish = ContentCopies.All, Space = new(long.MaxValue, 0) });

        Assert.Equal(SettingObstacle.TooLarge, view.Obstacle);
    }

    [Fact]
    public void Silent_members_make_up_three_holders()
    {
        var view = Silent(Silent(Settled(4), 3, ReplaceAfter), 4, ReplaceAfter);

        Assert.Equal(3, view.NextLayout()!.Holders.Count);
    }

    [Fact]
    public void A_new_member_gets_a_share_only_after_it_has_registered()
    {
        var view = Settled(3);
        view = Passed(view with { Members = [.. view.Members, Member(4)] });

        Assert.NotNull(view.NextLayout());
        Assert.Null(Report(view, 4, static r => r with { IsRegistered = false }).NextLayout());
    }

    [Fact]
    public void A_removed_member_is_released_when_it_is_drained_and_all_others_are_complete()
    {
        var view = Change(Settled(5), 5, static m => m with { Listed = m.Listed with { IsLeaving = true } });
        var drained = Report(view, 5, static r => r with { Progress = r.Progress with { IsDrained = true } });
        Assert.Empty(drained.Released);

        var next = view.NextLayout();
        (view, drained) = (view with { Layout = next }, drained with { Layout = next });
        Assert.Empty(drained.Released);
        Assert.Empty(Passed(view).Released);
        Assert.Empty(Silent(Passed(view), 5, TimeSpan.FromSeconds(1)).Released);
        Assert.Empty(
            Report(Passed(drained), 1, static r => r with { Progress = r.Progress with { Lacking = 1 } }).Released);
        Assert.Equal([new NodeId(5)], Passed(drained).Released);
        Assert.Equal([new NodeId(5)], Silent(Passed(view), 5, TimeSpan.FromMinutes(1)).Released);
    }

    [Fact]
    public void A_holder_that_has_restarted_keeps_a_silent_member_in_the_list_but_no_drained_one()
    {
        var view = Change(Settled(5), 5, static m => m with { Listed = m.Listed with { IsLeaving = true } });
        view = Passed(view with { Layout = view.NextLayout() });
        view = Report(view, 1, static r => r with { Progress = new() }) with
        {
            Ledger = new LeasedLedger(view.Ledger!.Value.Ledger.Register(new(1), roll: 7), LeaseEnd),
        };

        Assert.Empty(Silent(view, 5, TimeSpan.FromMinutes(1)).Released);
        Assert.Single(Report(view, 5, static r => r with { Progress = new() { IsDrained = true } }).Released);
    }

    [Fact]
    public void A_weight_follows_only_a_large_change_of_the_disk()
    {
        Assert.Null(Report(Settled(5), 1, static r => r with { Space = new(100, 850) }).NextLayout());
        Assert.InRange(Report(Settled(5), 1, static r => r with { Space = new(100, 0) }).NextLayout()!.ShareOf(new(1)),
            0.07, 0.08);
    }

    [Fact]
    [Checklist("37")]
    public void A_leader_with_an_old_list_writes_no_layout()
    {
        var view = Silent(Settled(5), 5, ReplaceAfter);

        Assert.Null((view with { Roll = view.Roll with { Number = 1 } }).NextLayout());
        Assert.NotNull((view with { Roll = view.Roll with { Number = 1, Origin = 2 } }).NextLayout());
    }

    [Fact]
    [Checklist("46")]
    public void The_setting_changes_when_all_members_run_and_their_flags_agree()
    {
        Assert.Null(Settled(5).WantedCopies);
        var view = Report(Settled(5), 1, static r => r with { Wish = ContentCopies.All });
        Assert.Equal(ContentCopies.All, view.WantedCopies);
        Assert.Null((view with { Roll = view.Roll with { Copies = ContentCopies.Unset } }).WantedCopies);

        AssertRefused(SettingObstacle.Disagreement, Report(view, 2, static r => r with { Wish = ContentCopies.Three }));
        AssertRefused(SettingObstacle.SilentMember, Silent(view, 2, default));
        AssertRefused(SettingObstacle.TooLarge, Report(view, 2, static r => r with { Space = new(100, 10) }));

        static void AssertRefused(SettingObstacle obstacle, PlacementView view) =>
            Assert.Equal((obstacle, null), (view.Obstacle, view.WantedCopies));
    }

    [Fact]
    [Checklist("44")]
    public void Layouts_and_reports_survive_their_encoding_and_a_cut_one_is_refused()
    {
        var view = Report(Settled(4), 1, static r => r with { Zone = "Zürich", Space = new(5, -7), IsFull = true });
        var (layout, report) = (view.NextLayout()!, view.Members[0].Report!);

        var (read, heard) = (Layout.Read(layout.ToBytes())!, HolderReport.Read(report.ToPacket())!);

        Assert.Equal(layout with { Holders = read.Holders, Table = read.Table }, read);
        Assert.Equal(layout.Holders, read.Holders);
        Assert.Equal(layout.Table!.Slots, read.Table!.Slots);
        Assert.Equal(report, heard);
        Assert.Null(HolderReport.Read(report.ToPacket()[..^1]));
        Assert.Throws<BlobException>(() => Layout.Read(layout.ToBytes()[..^1]));
    }

    private static HeardMember Member(int number) => new(
        new ListedMember(new((uint)number), IsVoter: number <= 3, IsLeaving: false),
        new HolderReport(ContentCopies.Unset, "", new ChunkSpace(100, 900), new()) { Ledger = 1, IsRegistered = true });

    private static PlacementView Settled(int count)
    {
        HeardMember[] members = [.. Enumerable.Range(1, count).Select(Member)];
        var roll = new MemberRoll(1, 7, ContentCopies.Three, [.. members.Select(static member => member.Listed)]);
        var view = new PlacementView(roll, members, null, ReplaceAfter);
        var layout = view.NextLayout()!;
        var ledger = CopyLedger.Empty.EndUnknownSkips().Adopt(1, layout.Copies, members.Select(static m => m.Id));
        ledger = members.Aggregate(ledger, static (each, member) => each.EndCheck(member.Id, each));
        return Passed(view with { Layout = layout, Ledger = new LeasedLedger(ledger, LeaseEnd) });
    }

    private static PlacementView Passed(PlacementView view) => view.Members.Where(static m => m.Report is not null)
        .Aggregate(view, (each, member) => Report(each, member.Id.Number, report => report with
        {
            Layout = view.Layout!.Number,
            Progress = report.Progress with { PassedUnder = view.Layout.Number },
        }));

    private static PlacementView Change(PlacementView view, uint number, Func<HeardMember, HeardMember> change) =>
        view with
        {
            Members =
            [.. view.Members.Select(member => member.Id.Number == number ? change(member) : member)]
        };

    private static PlacementView Report(PlacementView view, uint number, Func<HolderReport, HolderReport> change) =>
        Change(view, number, member => member with { Report = change(member.Report!) });

    private static PlacementView Silent(PlacementView view, uint number, TimeSpan time) =>
        Change(view, number, member => member with { Report = null, Silence = time });
}
