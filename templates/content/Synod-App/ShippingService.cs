using Synod;
using Synod.Client;

namespace AppNamespace;

/// <summary>A command needs no lock, but a call of another system does.</summary>
public sealed class ShippingService(ILocks locks, Replicated<OrderState> orders, ICarrier carrier)
{
    public async Task<OrderRow?> ShipAsync(string id, CancellationToken cancellation)
    {
        await using var held = await locks.AcquireAsync($"locks/orders/{Uri.EscapeDataString(id)}", cancellation);

        // An instance that is cut off loses its lock. Its work must stop, because another instance will begin.
        using var work = CancellationTokenSource.CreateLinkedTokenSource(cancellation, held.Lost);
        var order = await orders.ReadAsync(state => state.Orders.GetValueOrDefault(id), work.Token);
        if (order is null || order.IsShipped)
        {
            return order;
        }
        held.Lost.ThrowIfCancellationRequested();
        await carrier.SendAsync(id, held.FencingToken, work.Token);

        // The parcel has left, so this is stored even if the client has gone.
        return await orders.ExecuteAsync(new MarkShipped(id), CancellationToken.None);
    }
}

public interface ICarrier
{
    /// <summary>
    /// An instance can die right after this call, so the carrier must recognize a repeated order id. It should also
    /// refuse a fencing token below the last one of that order, which comes from a former holder of the lock.
    /// </summary>
    Task SendAsync(string orderId, long fencingToken, CancellationToken cancellation);
}

/// <summary>Replace this with the call of your own system.</summary>
public sealed class LoggingCarrier(ILogger<LoggingCarrier> log) : ICarrier
{
    public Task SendAsync(string orderId, long fencingToken, CancellationToken cancellation)
    {
        log.LogInformation("Order {Id} is shipped, with token {Token}.", Uri.EscapeDataString(orderId), fencingToken);
        return Task.CompletedTask;
    }
}
