using System.Threading.RateLimiting;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Admits messages or commands in the order of their arrival. A message is reserved as a whole, because otherwise
/// incomplete messages could wait for each other. A message that exceeds the budget is admitted alone.
/// </summary>
#pragma warning disable CA1001 // The limiter needs no disposal, because its holders return their permits.
internal sealed class MessageBudget
#pragma warning restore CA1001
{
    private const int PermitBytes = 1024;

    private readonly int _permits;
    private readonly ConcurrencyLimiter _limiter;

    public MessageBudget(long bytesMax)
    {
        _permits = PermitsFor(bytesMax);
        // Each connection waits with at most one entry, so the queue needs no limit of its own.
        _limiter = new(new ConcurrencyLimiterOptions { PermitLimit = _permits, QueueLimit = int.MaxValue });
    }

    public bool HasWaiters => _limiter.GetStatistics()!.CurrentQueuedCount > 0;

    public ValueTask<RateLimitLease> ReserveAsync(int bytes, CancellationToken cancelled) =>
        _limiter.AcquireAsync(Math.Min(PermitsFor(bytes), _permits), cancelled);

    private static int PermitsFor(long bytes) => (int)((bytes + PermitBytes - 1) / PermitBytes);
}
