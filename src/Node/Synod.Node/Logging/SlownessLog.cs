using Microsoft.Extensions.Logging;

namespace Synod.Node.Logging;

/// <summary>Log messages about parts that are slow or wrong, although they report no error.</summary>
internal static partial class SlownessLog
{
    [LoggerMessage("{Successor} should lead, because the leader {Leader} {Why}")]
    public static partial void ReplacingLeader(
        this ILogger log, LogLevel level, string successor, string leader, string why);

    [LoggerMessage(LogLevel.Information, "this member is being drained, and leaves its leaderships to the others")]
    public static partial void DrainBegun(this ILogger log);

    [LoggerMessage(LogLevel.Information, "this member is no longer drained")]
    public static partial void DrainEnded(this ILogger log);

    [LoggerMessage(
        LogLevel.Error,
        "the disk hangs: the journal of the store {Store} has not finished a write for {Seconds:f0} s, so this node "
        + "is not ready. Check the disk and the mount of {Directory}")]
    public static partial void DiskStalled(this ILogger log, string store, double seconds, string directory);

    [LoggerMessage(
        LogLevel.Error,
        "the apply thread is blocked or far behind in the store {Store}, so this node is not ready. Check the disk, "
        + "the load of the machine, and the code of an application's state machine")]
    public static partial void ApplyStalled(this ILogger log, string store);

    [LoggerMessage(LogLevel.Error, "a probe cannot write {Path}, so the status does not count this member: {Why}")]
    public static partial void ProbeFailed(this ILogger log, string path, string why);

    [LoggerMessage(LogLevel.Information, "the store {Store} makes progress again")]
    public static partial void StallEnded(this ILogger log, string store);

    [LoggerMessage(
        LogLevel.Warning,
        "the disk is slow: a write of a journal takes {Milliseconds:f0} ms or more. Move {Directory} to a faster "
        + "disk, or move other programs away from it")]
    public static partial void DiskSlow(this ILogger log, double milliseconds, string directory);

    [LoggerMessage(
        LogLevel.Warning,
        "the processor is busy: the thread of the store {Store} computes without a pause, so requests wait. Send fewer "
        + "requests or shorter scripts, spread the clients over the members, or give this one more processor time")]
    public static partial void ProcessorBusy(this ILogger log, string store);

    [LoggerMessage(
        LogLevel.Warning,
        "a clock is wrong: that of {Member} is {Difference}. Synchronize the clocks of all machines, for example "
        + "with NTP")]
    public static partial void ClockDiffers(this ILogger log, string member, string difference);

    [LoggerMessage(LogLevel.Information, "the clock of {Member} agrees with those of the other members again")]
    public static partial void ClockAgrees(this ILogger log, string member);
}
