using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Replication;
using Synod.TypedState.Tests.Histories;
using static Synod.TypedState.Tests.Ledgers;

namespace Synod.TypedState.Tests.Values;

/// <summary>Values and declarations with the contracts of the source generator.</summary>
public sealed partial class RowValueTests
{
    private const string Composed = "caf\u00e9";
    private const string Decomposed = "cafe\u0301";

    [Fact]
    public void An_ordinal_order_returns_or_is_refused()
    {
        AssertRefused("another comparer", new SortedDictionary<string, int>(StringComparer.Ordinal));
        AssertRefused("another comparer", new SortedSet<string>(StringComparer.Ordinal));
        AssertRefused("another comparer", ImmutableSortedSet.Create<string>(StringComparer.Ordinal));

        var read = Stored(new OrdinalMap { [Composed] = 1, [Decomposed] = 2, ["Z"] = 3 });

        Assert.Equal(["Z", Decomposed, Composed], read.Keys);
    }

    [Fact]
    public void A_stored_row_whose_items_would_merge_is_not_read()
    {
        var replica = new Replica(members: 1);
        var version = replica.Deploy(new Box<SortedSet<string>>(), 0);
        // The tests have no culture, so only equal texts merge.
        var row = new Row(Encoding.UTF8.GetBytes("""["a","a"]"""), 0);
        Assert.True(replica.TryCommit(new(1, 0) { Writes = { (new("rows", "a"), row) } }));

        Assert.Matches("would merge", Assert.Throws<StateFormatException>(() => replica.Load(version)).Message);
    }

    [Fact]
    public void A_number_in_quotes_can_be_read()
    {
        var read = Stored(new InQuotes(5.50m, [7]));
        Assert.Equal((5.50m, 7), (read.Amount, read.Parts.Single()));
    }

    [Fact]
    public void An_ignored_calculation_is_no_field_but_ignored_data_is_refused()
    {
        Assert.Equal(new Aging(3), Stored(new Aging(3)));
        AssertRefused("without [JsonIgnore]", new Ignoring());
    }

    [Fact]
    public void A_conversion_may_set_the_subtype_last()
    {
        var replica = new Replica(members: 1);
        replica.Store(replica.Deploy(new Box<Entry<int>>(), 0), new Entry<int>(5));

        Assert.Equal(new Coin(5), replica.Load(replica.Deploy(new Purse(), 0)));
    }

    private static T Stored<T>(T value)
        where T : notnull
    {
        var state = new TestState<Box<T>>();
        Step.Run(state, box => box.Values["a"] = value);
        return state.State.Values["a"];
    }

    private static void AssertRefused<T>(string reason, T value)
        where T : notnull => Assert.Contains(
            reason, Assert.Throws<StateFormatException>(() => Stored(value)).Message, StringComparison.Ordinal);

    private sealed class Box<T>() : ContractState(BoxJson.Default)
        where T : notnull
    {
        public Table<T> Values => Table<T>("rows");
    }

    private sealed class Purse() : ContractState(BoxJson.Default)
    {
        public Table<Tender> Values => Table<Tender>("rows", RowUpgrade.TwoWay(AsCoin, AsEntry));

        private static JsonNode AsCoin(JsonNode row)
        {
            row["$type"] = "coin";
            return row;
        }

        private static JsonNode AsEntry(JsonNode row)
        {
            row.AsObject().Remove("$type");
            return row;
        }
    }

    [JsonDerivedType(typeof(Coin), "coin")]
    private abstract record Tender : OpenRecord;

    private sealed record Coin(int Cents) : Tender;

    private sealed class OrdinalMap() : SortedDictionary<string, int>(StringComparer.Ordinal);

    private sealed record InQuotes(
        [property: JsonNumberHandling(JsonNumberHandling.WriteAsString)] decimal Amount,
        [property: JsonNumberHandling(JsonNumberHandling.WriteAsString)] List<int> Parts);

    private sealed record Aging(int Days)
    {
        [JsonIgnore]
        public TimeSpan Age => TimeSpan.FromDays(Days);
    }

    private sealed record Ignoring
    {
        [JsonIgnore]
        public TimeSpan Age { get; init; }
    }

    [JsonSerializable(typeof(Step)), JsonSerializable(typeof(OrdinalMap)), JsonSerializable(typeof(InQuotes))]
    [JsonSerializable(typeof(SortedDictionary<string, int>)), JsonSerializable(typeof(SortedSet<string>))]
    [JsonSerializable(typeof(ImmutableSortedSet<string>)), JsonSerializable(typeof(Aging))]
    [JsonSerializable(typeof(Ignoring)), JsonSerializable(typeof(Entry<int>)), JsonSerializable(typeof(Tender))]
    private sealed partial class BoxJson : JsonSerializerContext;
}
