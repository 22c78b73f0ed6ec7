using Synod.Hosting.Limits;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Limits the estimated memory of open transactions. A transaction that does not fit is refused, because waiting
/// transactions would keep their memory and wait for each other.
/// </summary>
internal sealed class TransactionBudget(long bytesMax, Func<long>? singleBytesMax = null)
{
    /// <summary>A transaction up to this estimate is never refused. The limit of connections limits these.</summary>
    private const int UncountedBytesMax = 64 * 1024;

    /// <summary>No transaction counts for more. So one of any size fits, and leaves room for others.</summary>
    private readonly long _shareBytesMax = bytesMax / 4 * 3;

    private readonly ByteBudget _budget = new(bytesMax);

    /// <summary>A transaction with a higher estimate never fits.</summary>
    public long SingleBytesMax => singleBytesMax?.Invoke() ?? long.MaxValue;

    /// <summary>Replaces the estimate of a transaction. A lower one always succeeds.</summary>
    public bool TryChange(long fromBytes, long toBytes)
    {
        var growth = ShareOf(toBytes) - ShareOf(fromBytes);
        return growth == 0 || _budget.TryTake(growth);
    }

    private long ShareOf(long bytes) => bytes <= UncountedBytesMax ? 0 : Math.Min(bytes, _shareBytesMax);
}
