namespace Synod.Simulation.WholeNodes.Slowness;

/// <summary>A way in which members are slow or wrong, although their processes run and their heartbeats pass.</summary>
internal enum Ailment
{
    /// <summary>The file system of a leader is frozen.</summary>
    LeaderDiskHangs,

    /// <summary>Each write of a leader takes several seconds.</summary>
    LeaderDiskCrawls,

    /// <summary>The apply actors of a leader have no turn, and its disk works.</summary>
    LeaderAppliesNothing,

    /// <summary>The data lanes of a leader deliver nothing in one direction.</summary>
    LeaderLanesStall,

    /// <summary>The file system of a member that does not lead the keys is frozen.</summary>
    FollowerDiskHangs,

    /// <summary>Each write of every member takes a large part of the election timeout.</summary>
    AllDisksAreSlow,

    /// <summary>The apply actors of all members stop for seconds, as during long commands.</summary>
    AllApplySlowly,

    /// <summary>One wall clock is wrong by seconds or hours.</summary>
    ClockIsWrong,

    /// <summary>One wall clock is wrong by less than a second, and its reports arrive late.</summary>
    ClockIsNearlyRight,
}
