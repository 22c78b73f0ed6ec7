using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests.Versions;

/// <summary>A state without the contract gains calculations, defaults and subtypes, or the contract.</summary>
public sealed partial class AddedPropertyTests
{
    private static DateOnly s_today = new(2027, 1, 1);

    private readonly SharedRows _rows = new();

    [Fact]
    public void An_older_version_drops_the_result_of_a_calculation_that_it_outdates()
    {
        _rows.Start<Ledger<Shared>>();
        _rows.Run<Ledger<Shared>>(static s => s.Bills["a"] = new(100, 0));
        Assert.Equal(0, (int?)_rows.JsonOf("a")["Share"]);

        _rows.Run<Ledger<Booking>>(static s => s.Bills["a"] = s.Bills["a"] with { Paid = 100 });

        Assert.Equal("""{"Price":100,"Paid":100}""", _rows.JsonOf("a").ToJsonString());
    }

    [Fact]
    public void A_calculation_fails_only_where_it_is_used()
    {
        _rows.Run<Ledger<Booking>>(static s => s.Bills["a"] = new(0, 0));

        _rows.Run<Ledger<Shared>>(static s => s.Bills["a"] = s.Bills["a"] with { Paid = 5 });

        var read = _rows.View<Ledger<Shared>>().Bills["a"];
        Assert.Equal("""{"Price":0,"Paid":5}"""u8, new Ledger<Shared>().Json.WriteWithNulls(read, typeof(Shared)));
        Assert.Throws<DivideByZeroException>(() => read.Share);
    }

    [Fact]
    public void An_assignment_of_the_default_of_today_is_stored()
    {
        var assigned = s_today;
        _rows.Run<Ledger<Booking>>(static s => s.Bills["a"] = new(1, 0));

        _rows.Run<Ledger<Reminding>>(s => s.Bills["a"].Reminded = assigned);
        s_today = s_today.AddDays(1);

        Assert.Equal(assigned, _rows.View<Ledger<Reminding>>().Bills["a"].Reminded);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_command_in_a_cluster_is_done_once_after_the_defaults_of_its_rows_are_stored()
    {
        Action<SynodNodeOptions> version = static options => options.AddStateMachine<Ledger<Booking>>("bills");
        await using var cluster = await SynodTestCluster.StartAsync(1, options => version(options));
        foreach (var key in Enumerable.Range(0, 12).Select(static i => $"{i}".PadRight(100_000, 'k')))
        {
            await cluster.Nodes[0].StateMachine<Ledger<Booking>>("bills").RunAsync(s => s.Bills[key] = new(1, 0));
        }
        version = static options => options.AddStateMachine<Ledger<Dated>>("bills");
        await cluster.RestartAsync(0);
        var next = cluster.Nodes[0].StateMachine<Ledger<Dated>>("bills");

        var sum = await next.RunAsync(static s => s.Bills["sum"] = new(s.Bills.Values.Sum(static b => b.Price), 0));

        Assert.Equal(12, Assert.IsType<Dated>(sum).Price);
        Assert.All(
            cluster.Nodes[0].States["bills"].Requests.Replica!.Rows.Of("bills").Between(null, null),
            static entry => Assert.NotNull(RowText.Parse(entry.Row.Json)!["Year"]));
    }

    [Fact]
    public void A_new_subtype_is_accepted_like_a_new_member_of_an_enum()
    {
        var released = StateShape.Of<Ledger<OldPayment>>();
        var own = StateShape.Of<Ledger<NewPayment>>();

        Assert.Contains("the subtype $(card)", Assert.Single(own.ConflictsWith(released)), StringComparison.Ordinal);
        Assert.Empty(own.ConflictsWith(released, allowNewEnumMembers: true));
        Assert.Single(released.ConflictsWith(own, allowNewEnumMembers: true));
    }

    [Fact]
    public void The_move_to_the_contract_names_a_marked_value_and_works_with_its_removal()
    {
        _rows.Put("a", """{"Price":100,"Paid":50,"Share":["$uncertain",[107]]}""");
        _rows.Start<Ledger<Closed>>();

        Assert.Contains("RowUpgrade.Remove(\"Share\"", _rows.Start<Moved>(), StringComparison.Ordinal);
        Assert.Null(_rows.Start<Repaired>());
        Assert.Equal(0.5m, _rows.View<Repaired>().Bills["a"].Share);
    }

    private sealed class Ledger<T>() : TypedStateMachine(AddedJson.Default)
        where T : notnull
    {
        public Table<T> Bills => Table<T>("bills");
    }

    private sealed class Moved() : ContractState(AddedJson.Default)
    {
        public Table<Open> Bills => Table<Open>("bills");
    }

    private sealed class Repaired() : ContractState(AddedJson.Default)
    {
        public Table<Open> Bills => Table<Open>("bills", RowUpgrade.Remove("Share"));
    }

    private sealed record Booking(decimal Price, decimal Paid);

    private sealed record Shared(decimal Price, decimal Paid)
    {
        public decimal Share => Paid / Price;

        public double Ratio => (double)Paid / (double)Price;

        public IEnumerable<decimal> Rates => Enumerable.Range(1, 2).Select(part => part / Price);
    }

    private sealed record Closed(decimal Price, decimal Paid)
    {
        public decimal Share => Paid / Price;
    }

    private sealed record Open(decimal Price, decimal Paid) : OpenRecord
    {
        public decimal Share => Paid / Price;
    }

    private sealed record Reminding(decimal Price, decimal Paid)
    {
        public DateOnly Reminded { get; set; } = s_today;
    }

    private sealed record Dated(decimal Price, decimal Paid)
    {
        public int Year { get; set; } = DateTime.UtcNow.Year;
    }

    [JsonDerivedType(typeof(OldCash), "cash")]
    private abstract record OldPayment;

    private sealed record OldCash : OldPayment;

    [JsonDerivedType(typeof(NewCash), "cash")]
    [JsonDerivedType(typeof(NewCard), "card")]
    private abstract record NewPayment;

    private sealed record NewCash : NewPayment;

    private sealed record NewCard(string Number) : NewPayment;

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Booking))]
    [JsonSerializable(typeof(Shared))]
    [JsonSerializable(typeof(Closed))]
    [JsonSerializable(typeof(Open))]
    [JsonSerializable(typeof(Reminding))]
    [JsonSerializable(typeof(Dated))]
    [JsonSerializable(typeof(OldPayment))]
    [JsonSerializable(typeof(NewPayment))]
    private sealed partial class AddedJson : JsonSerializerContext;
}
