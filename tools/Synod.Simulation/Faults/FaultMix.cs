namespace Synod.Simulation.Faults;

/// <summary>Which faults a world has. All are on unless a test wants something else.</summary>
internal sealed record FaultMix
{
    /// <summary>The mean time between two faults.</summary>
    public TimeSpan Every { get; init; } = TimeSpan.FromMilliseconds(600);

    public bool Crashes { get; init; } = true;

    public bool Pauses { get; init; } = true;

    public bool Partitions { get; init; } = true;

    public bool Disks { get; init; } = true;

    /// <summary>One node may lose its disk for good.</summary>
    public bool Wipes { get; init; } = true;

    /// <summary>A bit of one node's old files may change by itself.</summary>
    public bool Rot { get; init; }

    /// <summary>
    /// The mean time between two moves of a partition that never heals for long; zero: there is none.
    /// </summary>
    public TimeSpan MovingPartition { get; init; }

    /// <summary>
    /// The longest that frames are under way on some links, in one direction; zero: all links are quick.
    /// </summary>
    public TimeSpan SlowLinks { get; init; }

    /// <summary>The longest that a leader sleeps, cut off and with writes under way; zero: leaders do not.</summary>
    public TimeSpan SleepingLeaders { get; init; }

    /// <summary>
    /// The longest time between two leadership transfers that an operator requests; zero: there are none.
    /// </summary>
    public TimeSpan LeadershipTransfers { get; init; }

    /// <summary>The longest that a leader leads before it is disconnected; zero: this does not happen.</summary>
    public TimeSpan ShortReigns { get; init; }

    /// <summary>The longest that a leader lives; zero: leaders are not killed one after the other.</summary>
    public TimeSpan DyingLeaders { get; init; }

    /// <summary>
    /// The longest time between two crashes of all members, after which one runs alone; zero: there are none.
    /// </summary>
    public TimeSpan LoneSurvivors { get; init; }

    /// <summary>The longest time between two stalls of most disks; zero: there are none.</summary>
    public TimeSpan StallingQuorums { get; init; }

    /// <summary>See <see cref="LateFrames"/>.</summary>
    public bool HasLateFrames { get; init; }

    public static FaultMix None => new()
    {
        Crashes = false,
        Pauses = false,
        Partitions = false,
        Disks = false,
        Wipes = false,
    };

    public bool Any => Crashes || Pauses || Partitions || Disks || Wipes;
}
