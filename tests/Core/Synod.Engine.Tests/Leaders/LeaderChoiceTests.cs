using Synod.Engine.Leaders;
using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Engine.Tests.Leaders;

public sealed class LeaderChoiceTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly Instant Start = default(Instant) + TimeSpan.FromHours(1);
    private static readonly Reach All = new(Voters: 3, IsMajority: true, IsQuick: true, Blocked: 0, HasCaughtUp: true);
    private static readonly Reach Two = All with { Voters = 2 };
    private static readonly Candidate A = new(new NodeId(1), HasStalled: false, All, Standing: default, IsFit: true);
    private static readonly Candidate B = A with { Id = new NodeId(2) };
    private static readonly Candidate C = A with { Id = new NodeId(3) };
    private static readonly Candidate Stalled = A with { HasStalled = true, IsFit = false };
    private static readonly Standing Drained = new(Priority: 9, IsDrained: true);
    private static readonly Standing Preferred = new(Priority: 1, IsDrained: false);

    [Fact]
    public void An_equal_voter_replaces_no_leader() => Assert.Null(Choose(A, B, C, doWritesWait: true));

    [Fact]
    public void Each_part_of_the_order_outweighs_all_later_ones()
    {
        var worst = B with { Reach = Two, Standing = Drained };
        var stalledToo = C with { HasStalled = true };
        Assert.Equal((B.Id, Reason.Stall), Choose(Stalled, worst, stalledToo, doWritesWait: true));
        Assert.Equal(
            (B.Id, Reason.Reach),
            Choose(A with { Reach = Two }, B with { Standing = Drained }, stalledToo, doWritesWait: true));
        Assert.Equal((B.Id, Reason.Drain), Choose(A with { Standing = Drained }, B, C));
        Assert.Equal((C.Id, Reason.Priority), Choose(A, B, C with { Standing = Preferred }));
    }

    [Fact]
    public void Links_count_against_a_leader_only_while_writes_wait() =>
        Assert.Null(Choose(A with { Reach = Two }, B, C));

    [Fact]
    public void A_preferred_voter_must_reach_as_many_as_the_leader() =>
        Assert.Null(Choose(A, B with { Reach = Two, Standing = Preferred }, C with { Reach = Two }));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_preferred_voter_must_have_caught_up(bool doWritesWait) => Assert.Null(
        Choose(A, B with { Reach = All with { HasCaughtUp = false }, Standing = Preferred }, C, doWritesWait));

    [Fact]
    public void Among_equal_successors_one_that_has_caught_up_comes_first() =>
        Assert.Equal((C.Id, Reason.Stall), Choose(Stalled, B with { Reach = All with { HasCaughtUp = false } }, C));

    [Fact]
    public void A_leader_stays_if_no_quorum_can_promise() => Assert.Null(Choose(Stalled, B, C with { IsFit = false }));

    [Theory]
    [InlineData(0, 0.5, 0.25, 3)]
    [InlineData(1, 1, 10.25, 13)]
    [InlineData(2, 2, 120.25, 123)]
    [InlineData(3, 4, 480.25, 483)]
    [InlineData(100, 4, 480.25, 483)]
    public void The_wait_grows_with_each_change_up_to_a_cap(int changes, double stall, double drain, double other)
    {
        Assert.Equal(stall, SecondsOf(new(Stalled, B, Reason.Stall), changes));
        Assert.Equal(drain, SecondsOf(new(A, B, Reason.Drain), changes));
        Assert.Equal(other, SecondsOf(new(A with { Reach = Two }, B, Reason.Reach), changes));
        Assert.Equal(other, SecondsOf(new(A, B, Reason.Priority), changes));
    }

    [Fact]
    public void No_hold_protects_a_leader_with_a_blocked_link() =>
        Assert.Equal(3, SecondsOf(new(A with { Reach = Two with { Blocked = 1 } }, B, Reason.Reach), changes: 3));

    [Fact]
    public void A_stalled_leader_gets_more_time_if_the_other_disks_are_slow() =>
        Assert.Equal(16, SecondsOf(new(Stalled, B with { Reach = All with { IsQuick = false } }, Reason.Stall), 0));

    [Theory]
    [InlineData(true, 16)]
    [InlineData(false, 3)]
    public void Slow_disks_protect_only_a_leader_that_has_reported_a_missing_step(bool hasReported, double seconds)
    {
        var leader = A with { Reach = new Reach { LacksOwnStep = hasReported } };
        var slow = B with { Reach = All with { IsQuick = false } };
        Assert.Equal(seconds, SecondsOf(new(leader, slow, Reason.Reach), changes: 0));
    }

    [Fact]
    public void Only_a_better_voter_that_could_lead_gets_the_first_attempt()
    {
        var preferred = B with { Standing = Preferred };
        Assert.True(LeaderChoice.IsOutranked(A, [A, preferred, C]));
        Assert.False(LeaderChoice.IsOutranked(A, [A, preferred with { IsFit = false }, C]));
    }

    [Fact]
    public void No_ten_minutes_have_more_than_three_changes_for_a_backlog()
    {
        var random = new Random(1);
        for (var history = 0; history < 200; history++)
        {
            var backoff = new Backoff();
            List<Instant> changes = [Start];
            while (changes.Count < 20)
            {
                var overloadedAt = changes[^1] + TimeSpan.FromSeconds(random.Next(2) * random.Next(700));
                changes.Add(LeaderChoice.DueAt(new(A, B, Reason.Reach), overloadedAt, backoff, Timeout));
                backoff.Grow(changes[^1]);
                Assert.True(changes.Count < 5 || changes[^1] - changes[^4] > TimeSpan.FromMinutes(10));
            }
        }
    }

    [Fact]
    public void Ten_calm_minutes_end_the_backoff()
    {
        var backoff = new Backoff();
        backoff.Grow(Start);

        Assert.Equal(1, backoff.ChangesAt(Start + TimeSpan.FromMinutes(9)));
        Assert.Equal(0, backoff.ChangesAt(Start + TimeSpan.FromMinutes(10)));
    }

    private static (NodeId, Reason)? Choose(
        Candidate leader, Candidate one, Candidate other, bool doWritesWait = false) =>
        LeaderChoice.ChallengeTo(leader, [leader, one, other], QuorumSystem.Majority(3), doWritesWait) is { } found
            ? (found.Successor.Id, found.Reason)
            : null;

    private static double SecondsOf(Challenge challenge, int changes)
    {
        var backoff = new Backoff();
        for (var left = changes; left > 0; left--)
        {
            backoff.Grow(Start);
        }
        return (LeaderChoice.DueAt(challenge, Start, backoff, Timeout) - Start).TotalSeconds;
    }
}
