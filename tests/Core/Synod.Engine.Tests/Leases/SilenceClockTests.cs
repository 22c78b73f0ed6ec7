using Synod.Engine.LeaderQueries;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>The clock on which a follower counts leases and sessions down.</summary>
public sealed class SilenceClockTests
{
    private static readonly Ballot s_keeper = new(1, new NodeId(2), 1);

    /// <summary>The core actor can hear the leader before the apply actor has its first turn.</summary>
    [Fact]
    public void The_time_before_the_first_turn_does_not_count()
    {
        var (clock, start) = (new SilenceClock(new Follower()), default(Instant) + TimeSpan.FromHours(1));
        Assert.Equal(TimeSpan.Zero, clock.Advance(start, s_keeper));
        Assert.Equal(SilenceClock.TurnEvery, clock.Advance(start + SilenceClock.TurnEvery, s_keeper));
    }

    /// <summary>The core posts a batch every 100 ms, while the apply actor deletes millions of keys.</summary>
    [Fact]
    public void A_long_command_counts_as_one_second_although_batches_arrive_during_it()
    {
        var (clock, now, turn) = (new SilenceClock(new Follower()), new Instant(1), default(TurnSilence));
        var (step, counted) = (TimeSpan.FromMilliseconds(100), TimeSpan.Zero);
        for (var batch = 0; batch < 100; batch++)
        {
            counted += turn.Advance(clock, now += step, s_keeper);
        }
        turn.EndTurn();
        Assert.Equal((TimeSpan.FromSeconds(1), step), (counted, turn.Advance(clock, now + step, s_keeper)));
    }

    private sealed class Follower : IServiceHost
    {
        public NodeStatus Status { get; } =
            new(new NodeId(1), s_keeper.Node, s_keeper, Slot.Zero, Slot.Zero, true, null);

        public Configuration Configuration => throw new NotSupportedException();

        public Ballot LeaderBallot => Ballot.None;

        public Slot AppliedUpTo => Slot.Zero;

        public void Submit(CommandRequest request) => throw new NotSupportedException();

        public void Submit(LeaderQuery request) => throw new NotSupportedException();

        public bool TryProposeAsLeader(Ballot leader, ReadOnlyMemory<byte> command) => false;

        public void RoomChanged() => throw new NotSupportedException();
    }
}
