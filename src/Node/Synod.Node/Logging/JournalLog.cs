using Microsoft.Extensions.Logging;

namespace Synod.Node.Logging;

internal static partial class JournalLog
{
    [LoggerMessage(
        LogLevel.Warning,
        "the file progress cannot be used: {Reason}. After a restart, this node cannot tell a peer that its data "
        + "directory went back in time. Check the disk")]
    public static partial void ProgressNotKept(this ILogger log, string reason);

    [LoggerMessage(
        LogLevel.Error, "a journal file is damaged; the node replaces it from memory. Check the disk: {Path}: {Why}")]
    public static partial void JournalDamaged(this ILogger log, string path, string why);

    [LoggerMessage(
        LogLevel.Error, "an identity file was damaged; the node has written it again. Check the disk: {Path}: {Why}")]
    public static partial void IdentityRepaired(this ILogger log, string path, string why);

    [LoggerMessage(
        LogLevel.Error,
        "an identity file is damaged, and the node cannot write it again: {Path}: {Why}; {Obstacle}. Check the disk "
        + "and its mount. The node keeps trying")]
    public static partial void IdentityNotRepaired(this ILogger log, string path, string why, string obstacle);

    [LoggerMessage(
        LogLevel.Error,
        "this node stores no change of the members or of the format until its next start. Remove the cause, and "
        + "restart it. {Fault}")]
    public static partial void IdentityNotSaved(this ILogger log, string fault);

    [LoggerMessage(LogLevel.Information, "the journal of the store {Name} is repaired")]
    public static partial void JournalRepaired(this ILogger log, string name);
}
