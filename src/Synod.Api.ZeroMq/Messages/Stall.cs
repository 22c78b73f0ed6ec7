namespace Synod.Api.ZeroMq.Messages;

/// <summary>The short deadline of a client that holds memory which other clients need (decision 0034).</summary>
internal static class Stall
{
    /// <summary>Less than this is no progress. Otherwise a client could keep its memory with single bytes.</summary>
    public const int ProgressBytesMin = 64 * 1024;

    /// <summary>The longest time without progress while the budget is spent.</summary>
    public static readonly TimeSpan BlockingMax = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>Waits for a read or write, but only until the next check of the deadlines.</summary>
    public static async ValueTask<bool> CompletesAsync(Task transfer, TimeProvider time)
    {
        await transfer.WaitAsync(CheckInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return transfer.IsCompleted;
    }
}
