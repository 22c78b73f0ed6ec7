namespace Synod.Simulator.PartialFaults;

/// <summary>The member that has the fault.</summary>
internal enum Victim
{
    /// <summary>The leader of the busy store. For registers and objects, it is the master of Sentinel.</summary>
    Leader,

    /// <summary>Another member. In a growing cluster it is a new one.</summary>
    Follower,

    /// <summary>All members crawl alike, as in an overload.</summary>
    All,
}

/// <summary>The part of a member that has the fault.</summary>
internal enum Place
{
    AllLinks,
    OneLink,
    Disk,

    /// <summary>The directory of one store, or that of the chunks.</summary>
    Files,
    Actor,
}

/// <summary>The direction of a link, seen from the member that has the fault.</summary>
internal enum Direction
{
    Both,
    Inbound,
    Outbound,
}

internal enum Manner
{
    /// <summary>The part makes no progress, and reports no error.</summary>
    Hangs,
    Crawls,

    /// <summary>Connections break, writes return errors, or an actor throws.</summary>
    Fails,

    /// <summary>A connection stops at its first long frame, as with a wrong MTU.</summary>
    LosesLargeFrames,
}

/// <summary>What clients do during the fault.</summary>
internal enum Traffic
{
    Idle,
    Reads,
    LongWrites,

    /// <summary>Short writes of so many Redis keys that a member uses up the ballots that it has reserved.</summary>
    ManyKeys,
}

/// <summary>What the operator does during the fault.</summary>
internal enum Stage
{
    Steady,

    /// <summary>The cluster grows from one member to three.</summary>
    Growing,

    /// <summary>The cluster shrinks from three members to one.</summary>
    Shrinking,
}

/// <summary>The state machine of the further group.</summary>
internal enum GroupCode
{
    Counter,
    Zodb,
    TypedState,
}
