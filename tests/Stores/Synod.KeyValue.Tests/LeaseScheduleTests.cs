using Synod.KeyValue.Leases;

namespace Synod.KeyValue.Tests;

/// <summary>The deadlines of leases on the leader's clock.</summary>
public class LeaseScheduleTests
{
    private const uint Leader = 1;
    private readonly TestStore _store = new();

    public LeaseScheduleTests()
    {
        _store.Run(new Lead(Leader));
        _store.Run(new Grant(7, 10));
    }

    private LeaseSchedule Schedule => _store.Store.LeaseSchedule;

    [Scenario("L18")]
    [Fact]
    public void A_lease_ends_after_its_time_to_live_and_a_margin()
    {
        Pass(10.9);
        Assert.Empty(Due().Ended);
        Pass(0.2);
        Assert.Equal([7], Due().Ended);
    }

    [Fact]
    public void A_renewal_gives_the_full_time_again_and_writes_nothing()
    {
        var sum = _store.Store.EffectSum;
        Pass(5);
        Assert.Equal(10, Schedule.Renew(7).SecondsLeft(TimeSpan.Zero));
        Pass(5);
        Assert.Empty(Due().Checkpoints);
        Assert.Equal(sum, _store.Store.EffectSum);
        Assert.Equal(LeaseState.Gone, Schedule.Renew(8).State);
    }

    [Theory]
    [InlineData(0, 10)]
    [InlineData(0.6, 10)]
    [InlineData(1, 9)]
    [InlineData(10.1, 0)]
    [InlineData(100, 0)]
    public void A_late_answer_promises_only_the_remaining_whole_seconds(double age, long seconds)
    {
        Assert.Equal(seconds, Schedule.Renew(7).SecondsLeft(TimeSpan.FromSeconds(age)));
        Assert.Equal(seconds, LeaseAnswer.Granted(10).SecondsLeft(TimeSpan.FromSeconds(age)));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(60)]
    [InlineData(3600)]
    [InlineData(86_400)]
    [InlineData(365 * 86_400)]
    public void An_answer_of_any_age_holds_although_the_clock_of_the_leader_is_fast(long ttlSeconds)
    {
        var answer = LeaseAnswer.Granted(ttlSeconds);
        var clock = new LeaseClock();
        var countedPerSecond = Enumerable.Range(0, 1000).Sum(_ => (long)clock.Pass(TimeSpan.FromMicroseconds(1001)));
        var livesFor = answer.LeftMicroseconds / (double)countedPerSecond;

        Assert.Equal(ttlSeconds, answer.SecondsLeft(TimeSpan.FromSeconds(0.5)));
        Assert.All(
            Enumerable.Range(0, 2000).Select(static each => TimeSpan.FromMilliseconds(each)),
            age => Assert.True(answer.SecondsLeft(age) <= livesFor - age.TotalSeconds, $"at the age {age}"));
    }

    [Fact]
    public void A_renewal_after_the_deadline_waits_for_the_expiry()
    {
        Pass(12);
        Assert.Equal(LeaseState.Pending, Schedule.Renew(7).State);
        _store.Run(new Expire(Leader, [.. Due().Ended]));
        Assert.Equal(LeaseState.Gone, Schedule.Renew(7).State);
    }

    [Fact]
    public void The_time_of_a_lease_without_renewals_is_recorded_and_the_next_leader_uses_it()
    {
        Pass(6);
        var left = Assert.Single(Due().Checkpoints);
        Assert.InRange(left.Microseconds, 5_000_000UL, 5_100_000UL);
        _store.Run(new Checkpoint(Leader, 5, 7));
        Schedule.Restart();
        Pass(5);
        Assert.Equal([7], Due().Ended);
    }

    /// <summary>In a log of format 5, a leader does not repeat the record, and reports its whole time.</summary>
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 5)]
    public void A_successor_counts_down_only_what_the_last_leader_has_recorded(uint changes, long secondsLeft)
    {
        Pass(6);
        _store.Run(new Checkpoint(Leader, 5, 7));
        Pass(3);
        for (var change = 1u; change <= changes; change++)
        {
            _store.Run(new Lead(Leader + change));
        }
        Schedule.Restart();
        Assert.Equal(secondsLeft, (long)Schedule.Find(7).LeftMicroseconds / 1_000_000);
    }

    /// <summary>In a long term, the last record of a lease can be almost ten minutes old.</summary>
    [Fact]
    public void A_successor_with_a_fast_clock_keeps_the_time_that_the_last_leader_has_reported()
    {
        var (successor, ownClock, fastClock) = (new TestStore(), new LeaseClock(), new LeaseClock());
        var (next, silence) = (successor.Store.LeaseSchedule, TimeSpan.FromSeconds(597.9));
        successor.Run(new Lead(Leader));
        successor.Run(new Grant(8, 1200));
        _store.Run(new Grant(8, 1200));
        Schedule.Advance(Schedule.Find(8).LeftMicroseconds - 600_000_000);
        successor.Run(new Checkpoint(Leader, 600, 8));

        Schedule.Advance(ownClock.Pass(silence));
        next.Advance(fastClock.Pass(silence * 1.001));
        var promised = Schedule.Find(8).SecondsLeft(TimeSpan.Zero);
        successor.Run(new Lead(Leader + 1));
        next.Restart();

        Assert.InRange(next.Find(8).LeftMicroseconds / 1e6, promised, 1200);
    }

    [Fact]
    public void A_successor_does_not_count_a_lease_whose_record_was_cleared()
    {
        _store.Run(new Checkpoint(Leader, 5, 7));
        _store.Run(new Checkpoint(Leader, 0, 7));
        Pass(60);
        _store.Run(new Lead(Leader + 1));
        Schedule.Restart();
        Assert.Equal(10, Schedule.Find(7).SecondsLeft(TimeSpan.Zero));
    }

    [Fact]
    public void A_recorded_time_is_cleared_before_a_renewal_is_confirmed()
    {
        Pass(6);
        Assert.Single(Due().Checkpoints);
        Assert.Equal(LeaseState.Pending, Schedule.Renew(7).State); // The checkpoint may be chosen after the answer.
        _store.Run(new Checkpoint(Leader, 5, 7));
        Assert.Equal(LeaseState.Pending, Schedule.Renew(7).State);
        Assert.Equal([new LeaseTimeLeft(7, 0)], Due().Checkpoints);
        _store.Run(new Checkpoint(Leader, 0, 7));
        Assert.Equal(10, Schedule.Renew(7).SecondsLeft(TimeSpan.Zero));
        Schedule.Restart();
        Pass(10);
        Assert.Empty(Due().Ended);
    }

    [Fact]
    public void A_renewal_in_the_grace_of_a_new_leader_waits_for_no_write_and_holds_at_the_next_one()
    {
        Succeed(Leader + 1);
        Pass(5);
        Assert.Equal(10, Schedule.Renew(7).SecondsLeft(TimeSpan.Zero));
        Succeed(Leader + 2); // The record was not cleared.
        Assert.InRange(Schedule.Find(7).LeftMicroseconds, 11_000_000UL, 11_100_000UL);
    }

    [Fact]
    public void A_lease_that_is_renewed_in_its_grace_gets_a_new_one()
    {
        for (var leader = Leader + 1; leader < Leader + 5; leader++)
        {
            Succeed(leader);
            Pass(4);
            Assert.Equal(LeaseState.Alive, Schedule.Renew(7).State);
            Pass(0.2);
            Assert.Equal([new LeaseTimeLeft(7, 0)], Due().Checkpoints);
            _store.Run(new Checkpoint(leader, 0, 7));
        }
    }

    [Fact]
    public void Renewals_in_time_prolong_the_grace_until_its_record_is_cleared()
    {
        Succeed(Leader + 1);
        for (var renewal = 0; renewal < 5; renewal++)
        {
            Pass(4);
            Assert.Equal(LeaseState.Alive, Schedule.Renew(7).State);
        }
        Pass(6);
        Assert.Equal(LeaseState.Pending, Schedule.Renew(7).State);
    }

    [Fact]
    public void Further_leaders_do_not_extend_a_grace()
    {
        Succeed(Leader + 1);
        Pass(3);
        Succeed(Leader + 2);
        Pass(3);
        Assert.Equal(LeaseState.Pending, Schedule.Renew(7).State);
    }

    [Fact]
    public void An_expiry_that_had_no_effect_is_proposed_again_later()
    {
        Pass(12);
        Assert.Equal([7], Due().Ended);
        Assert.Empty(Due().Ended);
        Pass(6);
        Assert.Equal([7], Due().Ended);
    }

    /// <summary>Does what the keeper of a new leader does.</summary>
    private void Succeed(uint leader)
    {
        _store.Run(new Lead(leader));
        Schedule.Restart();
        Schedule.RecordSoon(all: true);
        _store.Run(new Checkpoint(leader, Assert.Single(Due().Checkpoints).Microseconds / 1_000_000, 7));
    }

    private void Pass(double seconds) => Schedule.Advance((ulong)(seconds * 1_000_000));

    private (List<long> Ended, List<LeaseTimeLeft> Checkpoints) Due()
    {
        List<long> ended = [];
        List<LeaseTimeLeft> checkpoints = [];
        Schedule.TakeDue(ended, checkpoints);
        return (ended, checkpoints);
    }
}
