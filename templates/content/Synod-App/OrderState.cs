using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace AppNamespace;

/// <summary>The data that all instances share. Only commands change it, as if they ran one at a time.</summary>
public sealed class OrderState() : ContractState(OrderJson.Default)
{
    public Table<OrderRow> Orders => Table<OrderRow>("orders");
}

/// <summary>A later version can add properties with defaults, and run beside this one.</summary>
public sealed record OrderRow(string Item, bool IsShipped = false) : OpenRecord;

/// <summary>Adds an order unless its id is in use, and returns the order with that id.</summary>
public sealed record PlaceOrder(string Id, string Item) : ICommand<OrderState, OrderRow>
{
    // A command runs again after a conflict with another instance, so it must change nothing but the state.
    public OrderRow Apply(OrderState state)
    {
        state.Orders.TryAdd(Id, new OrderRow(Item));
        return state.Orders[Id];
    }
}

public sealed record MarkShipped(string Id) : ICommand<OrderState, OrderRow>
{
    public OrderRow Apply(OrderState state)
    {
        var shipped = state.Orders[Id] with { IsShipped = true };
        state.Orders[Id] = shipped;
        return shipped;
    }
}

// List every row, command and answer here.
[JsonSerializable(typeof(OrderRow))]
[JsonSerializable(typeof(PlaceOrder))]
[JsonSerializable(typeof(MarkShipped))]
internal sealed partial class OrderJson : JsonSerializerContext;
