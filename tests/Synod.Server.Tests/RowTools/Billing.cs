using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Server.Tests.RowTools;

internal enum Stage
{
    Open,
    Paid,
}

internal sealed record Item(string Text, int Count = 1) : OpenRecord;

internal sealed record Bill(string Code, long Total, Stage Stage, List<Item> Items, DateTimeOffset? Due = null)
    : OpenRecord;

internal readonly record struct PayerId(long Value);

internal sealed record Payer(PayerId Parent);

internal sealed record Price(int Net, string? Note)
{
    public int Gross => Net * 119 / 100;
}

/// <summary>The first version of an application. Its totals are cents.</summary>
internal sealed class Billing() : ContractState(BillingJson.Default)
{
    public Table<Bill> Bills => Table<Bill>("bills");

    public TableIndex<Bill> ByCode => Bills.UniqueIndex(nameof(Bill.Code));

    public TableIndex<Bill> ByStage => Bills.Index(nameof(Bill.Stage), nameof(Bill.Due));

    public Table<long> Accounts => Table<long>("accounts");

    public Table<PayerId, Payer> Payers => Table<PayerId, Payer>("payers");

    public TableIndex<Payer> ByParent => Payers.Index(nameof(Payer.Parent));

    public Table<List<Price>> Prices => Table<List<Price>>("prices");

    public Cell<long> Moved => Cell("moved", 0L);
}

internal sealed record Transfer(string From, string To) : ICommand<Billing, long>
{
    public long Apply(Billing state)
    {
        state.Accounts[From]--;
        state.Accounts[To]++;
        return ++state.Moved.Value;
    }
}

internal sealed record NextItem(string Text, int Count = 1, int Tax = 0) : OpenRecord;

internal sealed record NextBill(
    string Code, decimal Total, Stage Stage, List<NextItem> Items, DateTimeOffset? Due = null, string Note = "none")
    : OpenRecord;

/// <summary>The second version has further properties, and its totals are euros.</summary>
internal sealed class NextBilling() : ContractState(BillingJson.Default)
{
    public Table<NextBill> Bills => Table<NextBill>("bills", RowUpgrade.TwoWay(
        upgrade: static bill =>
        {
            bill["Total"] = (decimal)bill["Total"]! / 100;
            return bill;
        },
        downgrade: static bill =>
        {
            bill["Total"] = (long)((decimal)bill["Total"]! * 100);
            return bill;
        }));
}

[JsonSerializable(typeof(Bill)), JsonSerializable(typeof(NextBill)), JsonSerializable(typeof(Transfer))]
[JsonSerializable(typeof(Payer)), JsonSerializable(typeof(List<Price>))]
internal sealed partial class BillingJson : JsonSerializerContext;
