using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Lifecycle;

/// <summary>Member 1 restarts with various directories, and member 2 remembers it.</summary>
public sealed class ProgressTests
{
    private static readonly NodeId First = new(1);
    private static readonly NodeId Second = new(2);
    private static readonly MemberList List = Lists.Founded(3);
    private static readonly StoreName Store = StoreName.Registers;

    private ulong _runs;

    [Theory]
    [InlineData(199, true)]
    [InlineData(200, false)]
    [InlineData(201, false)] // The last sync before a crash was never reported.
    public void A_journal_went_back_if_it_starts_below_what_a_peer_has_seen(ulong lastRecord, bool wentBack)
    {
        var node = Start(First, lastRecord);
        Tell(Witness(), Second, node, First);
        Assert.Equal(wentBack ? Store : null, node.WentBack);
    }

    [Fact]
    public void Progress_of_the_same_run_is_no_evidence()
    {
        var (node, peer) = (Start(First, 100), Start(Second, 0));
        node.Synced(Store, 200);
        Tell(node, First, peer, Second);
        Tell(peer, Second, node, First);
        Assert.Null(node.WentBack);
    }

    [Fact]
    public void A_journal_that_has_grown_past_its_lost_records_is_still_found()
    {
        var (node, witness) = (Start(First, 100), Witness());
        node.Synced(Store, 300);
        Tell(node, First, witness, Second);
        Tell(witness, Second, node, First);
        Assert.Equal(Store, node.WentBack);
    }

    [Theory]
    [InlineData(50, true)]
    [InlineData(100, true)]
    [InlineData(199, true)]
    [InlineData(200, false)]
    public void It_is_also_found_after_further_restarts(ulong copied, bool wentBack)
    {
        var witness = Witness();
        var node = Start(First, 400, saved: RunOf(300, 400, RunOf(copied, 300)));
        Tell(witness, Second, node, First);
        Assert.Equal(wentBack ? Store : null, node.WentBack);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(90)] // The file has missed the last records.
    public void A_run_that_the_file_has_missed_is_no_evidence(ulong savedUpTo)
    {
        var node = Start(First, 300, saved: RunOf(200, 300, RunOf(0, savedUpTo)));
        Tell(Witness(), Second, node, First);
        Assert.Null(node.WentBack);
    }

    [Fact]
    public void The_first_report_on_a_link_erases_no_evidence()
    {
        var witness = Witness();
        var gate = new ProgressGate(Start(First, 300, saved: RunOf(100, 300)));
        gate.Take(Up(PeerLane.Control));
        witness.Take(First, new DataIdentity(1), Assert.Single(gate.TakeDue(default)).Report);
        Assert.Null(gate.Take(Frame(PeerLane.Control, witness.ReportFor(First))));
    }

    [Fact]
    public void The_runs_fit_into_the_file_beside_the_most_members()
    {
        var saved = RunOf(0, 1);
        for (var record = 1UL; record < 100; record++)
        {
            saved = RunOf(record, record + 1, saved);
        }
        Assert.True(saved.Length + JournalProgress.LengthOf(Configuration.MembersMax) <= ProgressLedger.SavedBytesMax);
    }

    [Fact]
    public void A_late_report_does_not_lower_what_a_peer_remembers()
    {
        var (node, peer) = (Start(First, 100), Start(Second, 0));
        var late = node.ReportFor(Second);
        node.Synced(Store, 200);
        Tell(node, First, peer, Second);
        peer.Take(First, new DataIdentity(1), late);
        Assert.Equal(Store, VerdictOn(100, peer));
    }

    [Fact]
    public void A_peer_remembers_across_its_restart_and_forgets_a_torn_file()
    {
        var saved = Witness().TakeUnsaved(Store)!;
        Assert.Equal(Store, VerdictOn(100, Start(Second, 0, saved: [.. saved, 0, 0, 7])));
        for (var at = 0; at < JournalProgress.LengthOf(1); at++)
        {
            byte[] torn = [.. saved];
            torn[at] ^= 0x40;
            Assert.Null(VerdictOn(100, Start(Second, 0, saved: torn)));
            Assert.Null(VerdictOn(200, Start(Second, 0, saved: torn)));
            Assert.Null(VerdictOn(100, Start(Second, 0, saved: saved[..at])));
        }
    }

    [Fact]
    public void A_peer_remembers_the_most_members_across_its_restart()
    {
        var list = Enumerable.Range(3, Configuration.MembersMax - 3)
            .Aggregate(List, (grown, _) => grown.Grown(MemberRole.Learner));
        var peer = Start(Second, 0, list);
        foreach (var member in list.Members.Where(member => member.Id != Second))
        {
            Tell(Start(member.Id, 200, list), member.Id, peer, Second);
        }
        byte[] saved = [.. peer.TakeUnsaved(Store)!.Take(ProgressLedger.SavedBytesMax)];
        Assert.Equal(Store, VerdictOn(100, Start(Second, 0, list, saved)));
    }

    [Fact]
    public void The_verdict_outlives_a_restart_but_not_the_directory_or_the_origin()
    {
        var node = Start(First, 100);
        Tell(Witness(), Second, node, First);
        var saved = node.TakeUnsaved(Store);
        Assert.Equal(Store, Start(First, 300, saved: saved).WentBack);
        Assert.Null(Start(First, 0, saved: saved, directory: 9).WentBack);
        Assert.Null(Start(First, 100, List with { Origin = 5 }, saved).WentBack);
    }

    [Fact]
    public void A_member_of_the_former_cluster_is_no_witness_against_a_recovered_node()
    {
        var node = Start(First, 100, List with { Origin = 5 });
        Tell(Witness(), Second, node, First);
        Assert.Null(node.WentBack);
    }

    [Fact]
    public void A_copy_from_before_the_founding_is_found_by_its_identity()
    {
        var node = new ProgressLedger(First, ++_runs, static () => null);
        node.Open(Store, new DataIdentity(1), default);
        node.Synced(Store, 0);
        Tell(Witness(), Second, node, First);
        Assert.Equal(Store, node.WentBack);
    }

    [Fact]
    public void A_directory_that_the_list_does_not_name_erases_nothing()
    {
        var witness = Witness();
        witness.Take(First, new DataIdentity(9), Start(First, 0, directory: 9).ReportFor(Second));
        Assert.Equal(Store, VerdictOn(100, witness));
    }

    [Fact]
    public void A_store_that_opens_later_is_compared_with_earlier_reports()
    {
        var node = new ProgressLedger(First, ++_runs, static () => List);
        Tell(Witness(), Second, node, First);
        Assert.Null(node.WentBack);
        node.Open(Store, new DataIdentity(1), default);
        node.Synced(Store, 0);
        node.Judge();
        Assert.Equal(Store, node.WentBack);
    }

    [Fact]
    public void An_inquiry_is_answered_with_what_is_known_of_its_sender()
    {
        var (node, witness) = (Start(First, 100), Witness());
        Assert.Null(witness.Answer("another inquiry"u8));
        Assert.True(node.Take(Second, DataIdentity.None, witness.Answer(node.ReportFor(Second))));
        node.Judge();
        Assert.Equal(Store, node.WentBack);
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(200, true)]
    public void A_lane_opens_only_after_a_report_that_is_no_evidence(ulong lastRecord, bool opens)
    {
        var gate = new ProgressGate(Start(First, lastRecord));
        Assert.Null(gate.Take(Up(PeerLane.Control)));
        Assert.Null(gate.Take(Up(PeerLane.Data)));
        Assert.Equal([PeerLane.Control, PeerLane.Data], gate.TakeDue(default).Select(static due => due.Lane));
        Assert.Null(gate.Take(Frame(PeerLane.Data, [1])));

        Assert.Equal(opens ? Up(PeerLane.Data) : null, gate.Take(Frame(PeerLane.Data, Witness().ReportFor(First))));

        Assert.Equal(opens, gate.Take(Frame(PeerLane.Data, [1])) is not null);
        Assert.Null(gate.Take(Frame(PeerLane.Control, [1])));
        Assert.False(gate.IsOpen);
        Assert.Equal(opens, gate.Take(Frame(PeerLane.Control, Witness().ReportFor(First))) is not null);
        Assert.Equal(opens, gate.IsOpen);
    }

    [Fact]
    public void The_first_sync_after_a_pause_is_reported_at_once_and_later_ones_after_the_gap()
    {
        var gate = new ProgressGate(Start(First, 100));
        gate.Take(Up(PeerLane.Control));
        gate.Take(Up(PeerLane.Data));
        gate.TakeDue(default);
        gate.Advanced(Store);
        Assert.Single(gate.TakeDue(default));
        gate.Advanced(Store);
        Assert.Empty(gate.TakeDue(default));
        var later = default(Instant) + ProgressGate.ReportGap;
        Assert.Single(gate.TakeDue(later));
        gate.Advanced(Store);
        Assert.Single(gate.TakeDue(later, isLast: true));
        Assert.Empty(gate.TakeDue(later + ProgressGate.ReportGap));
        Assert.Equal(2, gate.TakeDue(later + ProgressGate.RepeatEvery).Count);
    }

    [Theory]
    [InlineData(MemberRole.Voter, 1)]
    [InlineData(MemberRole.Learner, 0)]
    internal void A_learner_reports_each_sync_to_voters_only(MemberRole peer, int reports)
    {
        var list = List.With(List.Find(First)! with { Role = MemberRole.Learner });
        var gate = new ProgressGate(Start(First, 100, list.With(list.Find(Second)! with { Role = peer })));
        gate.Take(Up(PeerLane.Control));
        gate.TakeDue(default);
        gate.Advanced(Store);
        Assert.Equal(reports, gate.TakeDue(default).Count);
    }

    [Theory]
    [InlineData(LinkLevel.Own, 1)]
    [InlineData(LinkLevel.Predecessor, 2)]
    public void A_sync_is_reported_without_the_other_journals_except_to_the_last_release(uint level, int entries)
    {
        var node = Start(First, 100);
        node.Open(StoreName.Keys, new DataIdentity(7), null);
        node.Synced(StoreName.Keys, 5);
        var gate = new ProgressGate(node);
        gate.Take(Up(PeerLane.Control) with { FeatureLevel = level });
        gate.Take(Frame(PeerLane.Control, JournalProgress.Write([])));
        gate.TakeDue(default);

        node.Synced(Store, 200);
        gate.Advanced(Store);

        var report = JournalProgress.Read(Assert.Single(gate.TakeDue(default)).Report)!;
        Assert.Equal(entries, report.Length);
        Assert.Contains(report, static entry => entry.UpTo == 200);
    }

    [Fact]
    public void A_short_report_leaves_the_claims_for_a_store_that_opens_later()
    {
        var witness = Witness();
        var node = new ProgressLedger(First, ++_runs, static () => List);
        node.Take(Second, new DataIdentity(2), witness.ReportFor(First));
        node.Take(Second, new DataIdentity(2), witness.NewsOf(new HashSet<StoreName> { Store }));

        node.Open(Store, new DataIdentity(1), null);
        node.Synced(Store, 150);
        node.Judge();

        Assert.Equal(Store, node.WentBack);
    }

    private static PeerEvent Up(PeerLane lane) =>
        new(PeerEventKind.LinkUp, Second, lane, default, new DataIdentity(2), null, 1, LinkLevel.Own);

    private static PeerEvent Frame(PeerLane lane, byte[] bytes) =>
        new(PeerEventKind.Frame, Second, lane, bytes, DataIdentity.None, null);

    private static void Tell(ProgressLedger sender, NodeId from, ProgressLedger receiver, NodeId to)
    {
        Assert.True(receiver.Take(from, new DataIdentity(from.Number), sender.ReportFor(to)));
        receiver.Judge();
    }

    private ProgressLedger Start(
        NodeId self, ulong lastRecord, MemberList? list = null, byte[]? saved = null, uint? directory = null)
    {
        var ledger = new ProgressLedger(self, ++_runs, () => list ?? List);
        ledger.Open(Store, new DataIdentity(directory ?? self.Number), saved);
        ledger.Synced(Store, lastRecord);
        ledger.Judge();
        return ledger;
    }

    /// <summary>The file of member 1 after a run that no peer has seen.</summary>
    private byte[] RunOf(ulong from, ulong upTo, byte[]? saved = null)
    {
        var node = Start(First, from, saved: saved);
        node.Synced(Store, upTo);
        return node.TakeUnsaved(Store) ?? [];
    }

    /// <summary>Member 2, which has seen member 1 go from record 100 to record 200.</summary>
    private ProgressLedger Witness()
    {
        var (node, peer) = (Start(First, 100), Start(Second, 0));
        node.Synced(Store, 200);
        Tell(node, First, peer, Second);
        return peer;
    }

    private StoreName? VerdictOn(ulong lastRecord, ProgressLedger peer)
    {
        var node = Start(First, lastRecord);
        Tell(peer, Second, node, First);
        return node.WentBack;
    }
}
