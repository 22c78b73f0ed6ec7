using System.Threading.RateLimiting;
using Synod.Hosting.Limits;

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

    public MessageBudget(long bytesMax, SpillFile? spill = null)
    {
        Demand = new ByteBudget(bytesMax) { Spill = spill };
        _permits = PermitsFor(bytesMax);
        // Each connection waits with at most one entry, so the queue needs no limit of its own.
        _limiter = new(new ConcurrencyLimiterOptions { PermitLimit = _permits, QueueLimit = int.MaxValue });
    }

    /// <summary>Counts each <see cref="MessageReservation"/>, also one that waits, for the rule of spills.</summary>
    public ByteBudget Demand { get; }

    public bool HasWaiters => _limiter.GetStatistics()!.CurrentQueuedCount > 0;

    public ValueTask<RateLimitLease> ReserveAsync(int bytes, CancellationToken cancelled) =>
        _limiter.AcquireAsync(Math.Min(PermitsFor(bytes), _permits), cancelled);

    private static int PermitsFor(long bytes) => (int)((bytes + PermitBytes - 1) / PermitBytes);
}
