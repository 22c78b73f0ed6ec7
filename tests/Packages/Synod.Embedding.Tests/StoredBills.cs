using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>The typed state in the archives of a release. It had no contract there.</summary>
internal sealed class StoredBills() : ContractState(StoredBillsJson.Default)
{
    private const int Count = 40;

    public Table<StoredBill> Bills => Table<StoredBill>("bills");

    public Table<StoredBillStage> Stages => Table<StoredBillStage>("stages");

    public Cell<decimal> Sum => Cell("sum", 0m);

    public static async Task WriteAsync(Replicated<StoredBills> bills)
    {
        for (var number = 1; number <= Count; number++)
        {
            await bills.ExecuteAsync(Adding(number), requestId: $"request {number}");
        }
    }

    public static async Task AssertWholeAsync(Replicated<StoredBills> bills)
    {
        Assert.Equal((Count, SumUpTo(Count)), await bills.ReadAsync(state => (state.Bills.Count, state.Sum.Value)));
        for (var number = 1; number <= Count; number++)
        {
            var expected = Adding(number);
            Assert.Equivalent(expected.Bill, await bills.ReadAsync(state => state.Bills[expected.Key]), strict: true);
            Assert.Equal(expected.Bill.Stage, await bills.ReadAsync(state => state.Stages[expected.Key]));
        }
    }

    /// <summary>A repeated request has no effect, and a new one counts.</summary>
    public static async Task AssertContinuesAsync(Replicated<StoredBills> bills, int format)
    {
        var repeated = bills.ExecuteAsync(Adding(4), requestId: "request 4");
        if (format > 5)
        {
            Assert.Equal(new StoredReceipt(SumUpTo(4), StoredBillStage.Paid), await repeated);
        }
        else
        {
            var refusal = await Assert.ThrowsAsync<StateFormatException>(() => repeated);
            Assert.Matches("was carried out.*names of the enums", refusal.Message);
        }
        Assert.Equal(SumUpTo(Count + 1), (await bills.ExecuteAsync(Adding(Count + 1))).Sum);
    }

    private static decimal SumUpTo(int count) => Enumerable.Range(1, count).Sum(number => Adding(number).Bill.Amount);

    private static AddStoredBill Adding(int number) => new($"bill {number}", new StoredBill(
        number + 0.25m, (StoredBillStage)(number % 3), new DateTimeOffset(2026, 1, 1, 0, number, 0, TimeSpan.Zero),
        [new StoredBillLine("Größe", number)], number % 2 == 0 ? "even" : null));
}

internal enum StoredBillStage
{
    Open,
    Paid,
    Cancelled,
}

internal sealed record StoredBillLine(string Item, int Count) : OpenRecord;

internal sealed record StoredBill(
    decimal Amount, StoredBillStage Stage, DateTimeOffset Due, List<StoredBillLine> Lines, string? Note) : OpenRecord;

internal sealed record StoredReceipt(decimal Sum, StoredBillStage Stage);

internal sealed record AddStoredBill(string Key, StoredBill Bill) : ICommand<StoredBills, StoredReceipt>
{
    public StoredReceipt Apply(StoredBills state)
    {
        (state.Bills[Key], state.Stages[Key]) = (Bill, Bill.Stage);
        return new StoredReceipt(state.Sum.Value += Bill.Amount, Bill.Stage);
    }
}

[JsonSerializable(typeof(AddStoredBill))]
[JsonSerializable(typeof(StoredReceipt))]
internal sealed partial class StoredBillsJson : JsonSerializerContext;
