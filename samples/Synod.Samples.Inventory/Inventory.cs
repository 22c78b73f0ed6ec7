// page: state-machine
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

internal sealed class Inventory() : ContractState(InventoryJson.Default)
{
    public Table<int> Stock => Table<int>("stock");
    public Table<Reserve> Orders => Table<Reserve>("orders");

    public int Add(string item, int count)
    {
        var total = checked(Stock.GetValueOrDefault(item) + count);
        Stock[item] = total;
        return total;
    }
}

internal sealed record Restock(string Item, ushort Count) : ICommand<Inventory, int>
{
    public int Apply(Inventory state) => state.Add(Item, Count);
}

internal sealed record Reserve(string Order, string Item, ushort Count) : OpenRecord, ICommand<Inventory, bool>
{
    public bool Apply(Inventory state)
    {
        if (state.Stock.GetValueOrDefault(Item) < Count || state.Orders.ContainsKey(Order))
        {
            return false;
        }
        state.Orders[Order] = this;
        state.Add(Item, -Count);
        return true;
    }
}

internal sealed record Cancel(string Order) : ICommand<Inventory, bool>
{
    public bool Apply(Inventory state)
    {
        if (!state.Orders.TryGetValue(Order, out var reserved))
        {
            return false;
        }
        state.Orders.Remove(Order);
        state.Add(reserved.Item, reserved.Count);
        return true;
    }
}

[JsonSerializable(typeof(Restock))]
[JsonSerializable(typeof(Reserve))]
[JsonSerializable(typeof(Cancel))]
internal sealed partial class InventoryJson : JsonSerializerContext;
// end of page
