using Synod.Paxos;

namespace Synod.ZooKeeper;

/// <summary>A reading of both clocks of a node.</summary>
internal readonly record struct Moment(Instant Monotonic, long UnixMilliseconds)
{
    /// <summary>
    /// The longer of the two elapsed times. The wall clock can be set back, and the monotonic one stops while the
    /// machine is suspended.
    /// </summary>
    public TimeSpan Since(Moment earlier) => Monotonic < earlier.Monotonic ? TimeSpan.Zero : new(Math.Max(
        (Monotonic - earlier.Monotonic).Ticks,
        (UnixMilliseconds - earlier.UnixMilliseconds) * TimeSpan.TicksPerMillisecond));
}

/// <summary>The time of a turn is not enough, because requests can arrive during it. Any thread may read it.</summary>
internal interface ITreeClock
{
    Moment Now { get; }
}

/// <summary>The settings of one member. They can differ between members.</summary>
internal sealed record TreeOptions(ITreeClock Clock)
{
    /// <summary>Whether each read sees all writes that were acknowledged before it arrived.</summary>
    public bool HasLinearizableReads { get; init; }

    /// <summary>Whether the limits of <see cref="Clients.LongWrites"/> hold for the clients of this member.</summary>
    public bool RefusesLongWrites { get; init; }

    /// <summary>A longer list of children takes several turns. So many names take some milliseconds.</summary>
    public int ChildrenPerTurnMax { get; init; } = 20_000;

    /// <summary>How often the leader deletes empty containers, and nodes whose TTL has passed.</summary>
    public TimeSpan SweepEvery { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The size up to which writes through this member let the tree grow.</summary>
    public Func<long> TreeBytesMax { get; init; } = static () => long.MaxValue;

    /// <summary>The memory for the watches of this member's clients.</summary>
    public Func<long> WatchBytesMax { get; init; } = static () => long.MaxValue;
}
