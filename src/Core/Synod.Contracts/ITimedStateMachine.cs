namespace Synod.Contracts;

/// <summary>
/// A state machine that had a clock in data directory format 1. The clock was the sum of the times in all decrees. Such
/// a state machine must apply the old commands with the old clock, because other members may have done so already.
/// </summary>
internal interface ITimedStateMachine
{
    /// <summary>
    /// The clock in microseconds. It is set before each command of format 1. It is null from the first decree of a
    /// later format on, even if commands of format 1 follow.
    /// </summary>
    ulong? DecreeTime { get; set; }
}
