using Synod.Engine.LeaderQueries;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>Which time counts as silence, and when the leader records its counts.</summary>
public sealed class CountedSilenceTests
{
    private static readonly TimeSpan Step = SilenceClock.TurnEvery;

    private readonly ScriptedServiceHost _host = new();
    private readonly SilenceClock _clock;
    private readonly Ballot _keeper;
    private Instant _now = new(1_000_000_000);

    public CountedSilenceTests()
    {
        _clock = new SilenceClock(_host);
        _keeper = _host.LeaderBallot;
        Pass(TimeSpan.Zero);
        _clock.BeginTerm();
    }

    [Fact]
    public void The_turns_that_lose_and_find_a_keeper_count_and_those_between_do_not()
    {
        _host.LeaderBallot = Ballot.None;
        Assert.Equal([Step, TimeSpan.Zero], [Pass(Step), Pass(Step)]);

        _host.LeaderBallot = _keeper;
        Assert.Equal(Step, Pass(Step));
    }

    [Fact]
    public void A_pause_counts_as_one_second_and_makes_a_record_due()
    {
        PassUntilLateRecord();
        Assert.False(_clock.TakeRecordDue(1));

        Assert.Equal(TimeSpan.FromSeconds(1), Pass(TimeSpan.FromSeconds(5)));
        Assert.True(_clock.TakeRecordDue(1));
    }

    [Fact]
    public void The_counts_are_recorded_after_a_sixteenth_of_the_term_but_at_most_once_a_second()
    {
        var records = RecordsIn(seconds: 4 * 3600);

        Assert.Equal([0, 1, 2, 3], records[..4]);
        Assert.All(records.Zip(records.Skip(1)), static pair => Assert.InRange(
            pair.Second - pair.First - Math.Clamp(pair.First / 16, 1, 600), 0, Step.TotalSeconds));
        Assert.Equal(600, records[^1] - records[^2]);
    }

    [Fact]
    public void A_member_that_has_caught_up_gets_a_record_after_the_rest_for_the_last_one()
    {
        PassUntilLateRecord();
        _host.Arrivals++;
        Assert.True(_clock.TakeRecordDue(count: 10_000));

        _host.Arrivals++;

        Assert.Equal([0.5], RecordsIn(seconds: 2));
    }

    [Fact]
    public void A_turn_that_has_lost_time_makes_a_record_due()
    {
        PassUntilLateRecord();
        var turn = default(TurnSilence);

        for (var batch = 0; batch < 5; batch++)
        {
            Assert.False(_clock.TakeRecordDue(1));
            turn.Advance(_clock, _now += Step, _keeper);
        }

        Assert.True(_clock.TakeRecordDue(1));
    }

    /// <summary>Afterwards, no record is due for some seconds.</summary>
    private void PassUntilLateRecord()
    {
        RecordsIn(seconds: 100);
        while (!_clock.TakeRecordDue(1))
        {
            Pass(Step);
        }
        Pass(Step);
    }

    private TimeSpan Pass(TimeSpan time) => _clock.Advance(_now += time, _keeper);

    private List<double> RecordsIn(int seconds)
    {
        List<double> records = [];
        for (var at = TimeSpan.Zero; at.TotalSeconds < seconds; at += Step)
        {
            records.AddRange(_clock.TakeRecordDue(1) ? [at.TotalSeconds] : []);
            Pass(Step);
        }
        return records;
    }
}
