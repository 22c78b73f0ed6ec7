using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Synod.Node.Limits;

/// <summary>Log messages about the memory of a node.</summary>
internal static partial class MemoryLog
{
    public static void Shares(this ILogger log, MemoryLedger ledger)
    {
        var entries = ledger.Entries;
        var total = entries.Sum(static entry => entry.Share.BytesMax);
        var shares = string.Join(' ', entries.Select(static entry =>
            string.Create(CultureInfo.InvariantCulture, $"{entry.Part}.{entry.Purpose}={entry.Share.BytesMax}")));
        log.Shares(total, shares);
    }

    [LoggerMessage(
        LogLevel.Warning,
        "a store has reached its memory limit and refuses to grow; delete data, or give the smallest member "
        + "more memory store={Store} used={Used} limit={Limit} own_limit={OwnLimit}")]
    public static partial void StoreIsFull(this ILogger log, string store, long used, long limit, long ownLimit);

    [LoggerMessage(LogLevel.Information, "memory shares in bytes total={Total} {Shares}")]
    private static partial void Shares(this ILogger log, long total, string shares);
}
