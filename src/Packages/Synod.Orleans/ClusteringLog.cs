using Microsoft.Extensions.Logging;

namespace Synod.Orleans;

/// <summary>The log lines of the clustering.</summary>
internal static partial class ClusteringLog
{
    [LoggerMessage(1, LogLevel.Warning, "The silo waits until the cluster of Synod serves requests: {Reason}")]
    public static partial void WaitsForCluster(this ILogger log, string reason);

    [LoggerMessage(
        2, LogLevel.Warning, "The silo stops without a note in the list of silos, as if it were killed: {Reason}")]
    public static partial void StopsUnreported(this ILogger log, string reason);
}
