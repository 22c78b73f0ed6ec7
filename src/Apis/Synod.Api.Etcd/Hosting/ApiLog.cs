using System.Net;
using Microsoft.Extensions.Logging;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Log messages of the API.</summary>
internal static partial class ApiLog
{
    [LoggerMessage(
        LogLevel.Error,
        "A call of {Path} failed because of a bug in Synod; the client got an error. Please report this.")]
    public static partial void CallFailed(ILogger logger, string path, Exception exception);

    [LoggerMessage(LogLevel.Warning, "A watcher on stream {Stream} was cancelled: {Reason}.")]
    public static partial void WatcherCancelled(ILogger logger, long stream, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "The client at {Address} is disconnected, because its streams and unread answers take too much memory. "
        + "Send fewer calls at a time, or give the node more memory.")]
    public static partial void ClientEvicted(ILogger logger, EndPoint? address);
}
