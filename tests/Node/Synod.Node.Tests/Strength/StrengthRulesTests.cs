using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Strength;
using Synod.Paxos;

namespace Synod.Node.Tests.Strength;

public sealed class StrengthRulesTests
{
    private static readonly string[] s_stores = ["keys", "registers", "s3"];

    [Theory]
    [InlineData(StoreCondition.Ready, false, 0, null)]
    [InlineData(StoreCondition.Ready, true, 2, "disk_full")]
    [InlineData(StoreCondition.Ready, false, 2, "chunks_missing")]
    [InlineData(StoreCondition.Incomplete, false, 0, "incomplete")]
    [InlineData(StoreCondition.Unavailable, false, 0, "unavailable")]
    [InlineData(StoreCondition.Stopped, false, 2, "stopped")]
    [InlineData(StoreCondition.Stopped, true, 0, "disk_full")]
    [InlineData(StoreCondition.Absent, false, 0, "absent")]
    internal void A_copy_has_one_cause(StoreCondition condition, bool isDiskFull, long missing, string? cause) =>
        Assert.Equal(
            cause, Of(MemberRole.Voter, [new("s3", condition, "", isDiskFull, missing)]).SingleOrDefault()?.Cause);

    [Fact]
    public void Stores_with_the_same_trouble_share_a_line() => Assert.Equal(
        "registers, s3 on n1: has no vote yet. Wait. If it makes no progress, remove the other causes.",
        Assert.Single(Of(
            MemberRole.Voter,
            [.. s_stores[1..].Select(name => new CopyReport(name, StoreCondition.Incomplete, "has no vote yet"))]))
            .Text);

    [Theory]
    [InlineData(MemberRole.Voter, 1)]
    [InlineData(MemberRole.Joining, 1)]
    [InlineData(MemberRole.Learner, 0)]
    [InlineData(MemberRole.Leaving, 0)]
    internal void A_member_that_is_down_counts_only_if_it_should_vote(MemberRole role, int count) =>
        Assert.Equal(count, Of(role, null).Count);

    [Theory]
    [InlineData(StoreCondition.Ready, false)]
    [InlineData(StoreCondition.Unavailable, true)]
    internal void A_recovery_is_advised_only_if_no_member_has_a_leader(StoreCondition ofOthers, bool isAdvised)
    {
        var members = Enumerable.Range(1, 3).Select(static number =>
            new MemberEntry(new NodeId((uint)number), 1, $"n{number}", $"http://n{number}:2380", MemberRole.Voter));
        var found = StrengthRules.Weaknesses(
            [.. members], 0, s_stores,
            member => [new CopyReport("keys", member.Name == "n1" ? StoreCondition.Unavailable : ofOthers, "")]);
        Assert.Equal(isAdvised, found[0].Remedy.Contains("synod recover", StringComparison.Ordinal));
    }

    [Fact]
    public void A_joining_member_without_a_report_has_no_vote_yet() =>
        Assert.StartsWith("keys on n1: has no vote yet.", Assert.Single(Of(MemberRole.Joining, [])).Text);

    [Fact]
    public void A_cluster_with_too_few_voters_says_so() => Assert.Equal(
        "keys, registers, s3: only 1 of 3 voters. Start another instance.",
        Assert.Single(Of(MemberRole.Voter, [], votersWanted: 3)).Text);

    [Fact]
    public void Any_problem_reaches_the_peers_as_one_line_and_a_cut_packet_is_refused()
    {
        var sent = new CopyReport("s3", StoreCondition.Absent, "a\nb" + new string('ä', 999), true, 5);
        var packet = new ReportPacket([sent], new(), default).Write();
        var copyAt = new ReportPacket([], new(), default).Write().Length;

        var read = Assert.Single(ReportPacket.Read(packet)!.Copies);

        Assert.Equal(new CopyReport("s3", StoreCondition.Absent, "a b" + new string('ä', 253), true, 5), read);
        Assert.All(
            Enumerable.Range(0, packet.Length).Except([copyAt]),
            length => Assert.Null(ReportPacket.Read(packet[..length])));
    }

    private static List<Weakness> Of(MemberRole role, CopyReport[]? reports, int votersWanted = 0) =>
        StrengthRules.Weaknesses(
            [new MemberEntry(new NodeId(1), 1, "n1", "http://n1:2380", role)], votersWanted, s_stores, _ => reports);
}
