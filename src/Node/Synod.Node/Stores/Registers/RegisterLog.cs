using Microsoft.Extensions.Logging;

namespace Synod.Node.Stores.Registers;

internal static partial class RegisterLog
{
    [LoggerMessage(
        LogLevel.Error,
        "the registers stopped because of a fault; the log continues. Restart the process to start them again: {Why}")]
    public static partial void RegistersStopped(this ILogger log, string why);

    [LoggerMessage(LogLevel.Warning, "the disk does not take all data of the registers: {Why}")]
    public static partial void RegisterDiskTrouble(this ILogger log, string why);
}
