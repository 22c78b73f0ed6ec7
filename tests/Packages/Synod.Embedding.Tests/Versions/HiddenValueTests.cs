using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests.Versions;

/// <summary>Unchanged programs whose getters read a clock go on, and lose no stored value.</summary>
public sealed partial class HiddenValueTests
{
    private const string Open = """{"Until":1,"Status":"open","Price":5,"Code":"x","Days":[1,9]}""";

    private readonly SharedRows _rows = new();

    public HiddenValueTests() => Today = 1;

    private static int Today { get; set; }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_getter_of_any_type_may_depend_on_the_date(bool isEarlierRow)
    {
        if (isEarlierRow)
        {
            PutEarlier<Shop<Offer>>(Open);
        }
        else
        {
            _rows.Run<Shop<Offer>>(static s => s.Bills["a"] = new(1));
        }
        Today = 5;

        var offer = _rows.View<Shop<Offer>>().Bills["a"];
        Assert.Equal(("expired", 0, null, 9), (offer.Status, offer.Price, offer.Code, offer.Days.Single()));

        _rows.Run<Shop<Offer>>(static s => s.Bills["a"] = s.Bills["a"] with { Until = 2 });
        _rows.Run<Shop<Offer>>(static s => s.Bills["b"] = s.Bills["a"] with { Until = 1 });
        Assert.Equal(Open, _rows.JsonOf("b").ToJsonString());
    }

    [Fact]
    public void An_assignment_replaces_a_hidden_value()
    {
        PutEarlier<Shop<Offer>>(Open);
        Today = 5;

        _rows.Run<Shop<Offer>>(static s => s.Bills["a"] = s.Bills["a"] with { Status = "expired" });
        _rows.Run<Shop<Offer>>(static s => s.Bills["a"].Price = 7);
        _rows.Run<Shop<Offer>>(static s => s.Bills["a"] = s.Bills["a"] with { Until = 9 });

        var offer = _rows.View<Shop<Offer>>().Bills["a"];
        Assert.Equal(("expired", 7), (offer.Status, offer.Price));
    }

    [Fact]
    public void Hidden_values_stay_with_items_that_move_and_change()
    {
        _rows.Run<Shop<List<Offer>>>(static s => s.Bills["a"] = [new(1) { Price = 10 }, new(1) { Price = 20 }]);
        Today = 5;

        _rows.Run<Shop<List<Offer>>>(static s => s.Bills["a"] = [s.Bills["a"][1] with { Until = 2 }, s.Bills["a"][0]]);

        Today = 1;
        Assert.Equal([20, 10], _rows.View<Shop<List<Offer>>>().Bills["a"].Select(static offer => offer.Price));
    }

    [Fact]
    public void A_command_that_only_reads_a_hidden_value_writes_nothing()
    {
        PutEarlier<Shop<Offer>>(Open);
        Today = 5;
        Assert.Empty(_rows.Prepare<Shop<Offer>>(static s => s.Bills["a"].Status).Writes);
    }

    [Fact]
    public void A_kept_answer_may_have_such_a_getter()
    {
        var state = new TestState<Shop<Offer>>();
        state.Execute(new MakeOffer(), "id");
        Today = 5;
        Assert.Equal("expired", state.Execute(new MakeOffer(), "id").Status);
    }

    [Fact]
    public void An_index_gets_the_result_of_a_getter()
    {
        PutEarlier<IndexedShop<Offer>>(Open);
        Today = 5;

        _rows.Run<IndexedShop<Offer>>(static s => s.Bills["a"] = s.Bills["a"]);

        Assert.Equal(["a"], _rows.View<IndexedShop<Offer>>().ByStatus.Find("expired").Keys);
        Assert.Equal(5, (int)_rows.JsonOf("a")["Price"]!);
    }

    [Fact]
    public void An_existing_index_gets_the_new_result_of_a_property_with_an_empty_setter()
    {
        PutEarlier<IndexedShop<Deadline>>("""{"Until":1,"Status":"open"}""");
        Today = 5;

        _rows.Run<IndexedShop<Deadline>>(static s => s.Bills["a"] = s.Bills["a"]);

        Assert.Equal(["a"], _rows.View<IndexedShop<Deadline>>().ByStatus.Find("expired").Keys);
    }

    [Fact]
    public void A_hidden_item_keeps_its_own_hidden_values()
    {
        PutEarlier<Shop<Catalog>>($$"""{"Offers":[{{Open}}]}""");
        Today = 5;

        _rows.Run<Shop<Catalog>>(static s => s.Bills["b"] = s.Bills["a"]);

        Assert.Empty(_rows.View<Shop<Catalog>>().Bills["b"].Offers);
        Assert.Equal(Open, _rows.JsonOf("b")["Offers"]![0]!.ToJsonString());
    }

    [Fact]
    public void A_getter_must_not_hide_the_property_of_another_version()
    {
        PutEarlier<Shop<Catalog>>($$"""{"Offers":[{"Vip":true,{{Open[1..]}}]}""");
        Today = 5;

        var refusal = Assert.Throws<StateFormatException>(() => _rows.View<Shop<Catalog>>().Bills["a"]);

        Assert.Contains("unknown property Vip", refusal.Message, StringComparison.Ordinal);
    }

    private void PutEarlier<T>(string row)
        where T : TypedStateMachine, new()
    {
        _rows.PutReleasedShapeOf<T>();
        _rows.Put("a", row);
        _rows.Start<T>();
    }

    internal class Shop<T>() : TypedStateMachine(HiddenValueJson.Default)
        where T : notnull
    {
        public Table<T> Bills => Table<T>("bills");
    }

    internal sealed class IndexedShop<T> : Shop<T>
        where T : notnull
    {
        public TableIndex<T> ByStatus => Bills.Index(nameof(Offer.Status));
    }

    internal sealed record MakeOffer : ICommand<Shop<Offer>, Offer>
    {
        public Offer Apply(Shop<Offer> state) => new(1);
    }

    internal sealed record Offer(int Until)
    {
        private List<int> _days = [1, 9];

        public string Status { get => Today > Until ? "expired" : field; set; } = "open";

        public int Price { get => Today > Until ? 0 : field; set; } = 5;

        public string? Code { get => Today > Until ? null : field; init; } = "x";

        public IReadOnlyList<int> Days { get => _days.FindAll(static day => day >= Today); set => _days = [.. value]; }
    }

    internal sealed class Catalog
    {
        public List<Offer> Offers { get => field.FindAll(static offer => offer.Until >= Today); set; } = [];
    }

    internal sealed record Deadline(int Until)
    {
        public string Status { get => Today > Until ? "expired" : "open"; set => _ = value; }
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(MakeOffer))]
    [JsonSerializable(typeof(Catalog))]
    [JsonSerializable(typeof(Deadline))]
    internal sealed partial class HiddenValueJson : JsonSerializerContext;
}
