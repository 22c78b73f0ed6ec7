using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>
/// A later version of <see cref="StoredBills"/>, which calculates the count of a line and gives up the stored ones.
/// Before its move, it has edited a line of bill 7, which so has an <c>$uncertain</c> mark with its stored count.
/// </summary>
internal sealed partial class StoredMarks() : ContractState(MarksJson.Default)
{
    public Table<Bill> Bills => Table<Bill>("bills", RowUpgrade.Remove("Lines[].Count", standIn: 0));

    public Table<StoredBillStage> Stages => Table<StoredBillStage>("stages");

    public Cell<decimal> Sum => Cell("sum", 0m);

    public static async Task AssertWholeAsync(Replicated<StoredMarks> bills)
    {
        var rows = await bills.ReadAsync(static state => state.Bills.ToDictionary());
        Assert.Equal(40, rows.Count);
        Assert.Equal((7.25m, new Line("Farbe")), (rows["bill 7"].Amount, rows["bill 7"].Lines.Single()));
        Assert.Equal(("edited", new Line("Größe")), (rows["bill 8"].Note, rows["bill 8"].Lines.Single()));
    }

    internal sealed record Line(string Item) : OpenRecord
    {
        public int Count => Item.Length * 1000;
    }

    internal sealed record Bill(
        decimal Amount, StoredBillStage Stage, DateTimeOffset Due, List<Line> Lines, string? Note) : OpenRecord;

    [JsonSerializable(typeof(Bill))]
    private sealed partial class MarksJson : JsonSerializerContext;
}
