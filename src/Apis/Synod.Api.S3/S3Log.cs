using System.Net;
using Microsoft.Extensions.Logging;

namespace Synod.Api.S3;

internal static partial class S3Log
{
    [LoggerMessage(
        LogLevel.Warning,
        "The S3 client at {Address} is disconnected, because its transfer has stalled for {Seconds} seconds. "
        + "Check its network, run fewer transfers at a time, or give the node more memory.")]
    public static partial void ClientEvicted(this ILogger log, IPAddress? address, int seconds);
}
