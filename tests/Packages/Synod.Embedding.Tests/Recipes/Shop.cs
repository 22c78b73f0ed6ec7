using System.Text.Json.Serialization;
using Synod.Client;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests.Recipes;

// page: outbox-state
internal sealed record Order(string Customer, string Item) : OpenRecord;

internal sealed class Shop() : ContractState(OrderJson.Default)
{
    public Table<Order> Orders => Table<Order>("orders");
    public TableIndex<Order> ByCustomer => Orders.Index(nameof(Order.Customer));
    public Table<string> Outbox => Table<string>("outbox");
}

internal sealed record PlaceOrder(string Id, Order Order) : ICommand<Shop, bool>
{
    public bool Apply(Shop state)
    {
        if (!state.Orders.TryAdd(Id, Order))
        {
            return false;
        }
        state.Outbox[Id] = $"{Order.Customer} has ordered: {Order.Item}";
        return true;
    }
}

internal sealed record MarkSent(string Id) : ICommand<Shop, bool>
{
    public bool Apply(Shop state) => state.Outbox.Remove(Id);
}

[JsonSerializable(typeof(PlaceOrder))]
[JsonSerializable(typeof(MarkSent))]
[JsonSerializable(typeof(bool))]
internal sealed partial class OrderJson : JsonSerializerContext;
// end of page

// page: outbox-sender
internal interface IMailer
{
    Task SendAsync(string id, string text, CancellationToken ct);
}

internal sealed class OutboxSender(Replicated<Shop> shop, IMailer mailer) : ILeaderElected
{
    public async Task RunAsync(ILeadership leadership, CancellationToken stoppingToken)
    {
        // A watch begins with the rows that exist, so it includes those that an earlier sender has left.
        await foreach (var changes in shop.WatchAsync(state => state.Outbox, stoppingToken))
        {
            foreach (var message in changes.Where(change => change.Kind == RowChangeKind.Added))
            {
                await mailer.SendAsync(message.Key, message.New!, stoppingToken);
                await shop.IfHeld(leadership).ExecuteAsync(new MarkSent(message.Key), stoppingToken);
            }
        }
    }
}
// end of page
