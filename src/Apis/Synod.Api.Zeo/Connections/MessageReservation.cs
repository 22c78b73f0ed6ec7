using System.Threading.RateLimiting;
using Synod.Hosting.Channels;

namespace Synod.Api.Zeo.Connections;

/// <summary>The memory of one long message. A slow client has none while its message waits on the disk.</summary>
internal sealed class MessageReservation(MessageBudget budget, int length) : IDisposable
{
    private RateLimitLease? _lease;
    private long _demandedBytes;

    /// <summary>Whether other messages wait for this budget. Any thread may read it.</summary>
    public bool IsAwaited => budget.HasWaiters;

    /// <summary>Waits for the memory, and reads the message. It keeps the memory until the disposal.</summary>
    public Task<byte[]> ReadAsync(ClientChannel channel) =>
        new SizedRequest(length, budget.Demand, ReserveAsync, Release).ReadAsync(channel);

    public void Dispose() => Release();

    private async Task ReserveAsync(CancellationToken cancellation)
    {
        _demandedBytes = Math.Min(length, budget.Demand.ShortAboveBytes); // A message that is alone need not spill.
        budget.Demand.Take(_demandedBytes);
        _lease = await budget.ReserveAsync(length, cancellation).ConfigureAwait(false);
    }

    private void Release()
    {
        _lease?.Dispose();
        _lease = null;
        budget.Demand.Return(_demandedBytes);
        _demandedBytes = 0;
    }
}
