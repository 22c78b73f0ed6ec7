using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests.Versions;

/// <summary>Unchanged programs whose properties read a clock give the answers of the release 0.3.0.</summary>
public sealed partial class VaryingPropertyTests
{
    private const string Open = """{"Until":1,"Status":"open","Price":5,"Code":"x","Days":[1,9]}""";

    private readonly SharedRows _rows = new();

    public VaryingPropertyTests() => Today = 1;

    private static int Today { get; set; }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_change_stores_the_results_of_getters(bool isEarlierRow)
    {
        StoreAndWait(new Offer(1), isEarlierRow);
        Assert.Equal("expired", Read<Offer>().Status);

        _rows.Run<Shop<Offer>>(static s => s.Bills["a"] = s.Bills["a"] with { Until = 2 });
        _rows.Run<Shop<Offer>>(static s => s.Bills["a"] = s.Bills["a"] with { Until = 9 });

        var offer = Read<Offer>();
        Assert.Equal(("expired", 0, null, 9), (offer.Status, offer.Price, offer.Code, offer.Days.Single()));
    }

    [Fact]
    public void A_list_that_its_getter_prunes_shrinks_in_the_row()
    {
        StoreAndWait(new Catalog { Offers = [new(1), new(9)] });
        _rows.Run<Shop<Catalog>>(static s => s.Bills["a"].Offers[0].Price = 7);
        Assert.Equal(7, (int)Assert.Single(_rows.JsonOf("a")["Offers"]!.AsArray())!["Price"]!);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Setters_and_constructors_may_clamp_and_prune(bool isEarlierRow)
    {
        StoreAndWait(new Plan(1) { Due = 2, Days = [1, 2] }, isEarlierRow);
        _rows.Run<Shop<Plan>>(static s => s.Bills["a"].Days = [.. s.Bills["a"].Days, 7]);
        Assert.Equal("""{"Start":5,"Due":5,"Days":[7]}""", _rows.JsonOf("a").ToJsonString());
    }

    [Fact]
    public void A_getter_may_use_the_fields_of_other_properties()
    {
        StoreAndWait(new Fare { Until = 1, Price = 5 });
        Assert.Equal(0, Read<Fare>().Price);
    }

    [Fact]
    public void Another_setter_or_a_callback_may_change_a_value()
    {
        StoreAndWait(new Voucher { Credit = 5, Points = 5, Until = 1 });
        Assert.Equal((0, 0), (Read<Voucher>().Credit, Read<Voucher>().Points));
    }

    [Fact]
    public void The_clock_may_be_behind_an_override_and_an_iterator()
    {
        PutEarlier<Shop<Season>>("""{"Year":2000}""");
        Assert.NotEqual(2000, Read<Season>().Year);
    }

    [Fact]
    public void An_outdated_item_whose_setter_only_checks_can_be_edited()
    {
        StoreAndWait<List<Deadline>>([new(1)], isEarlierRow: true);
        _rows.Run<Shop<List<Deadline>>>(static s => s.Bills["a"][0] = new(2));
        Assert.Equal([new(2)], Read<List<Deadline>>());
    }

    [Fact]
    public void A_command_that_only_reads_writes_nothing()
    {
        StoreAndWait(new Offer(1));
        Assert.Empty(_rows.Prepare<Shop<Offer>>(static s => s.Bills["a"].Status).Writes);
    }

    [Fact]
    public void A_kept_answer_may_vary()
    {
        var state = new TestState<Shop<Offer>>();
        state.Execute(new MakeOffer(), "id");
        Today = 5;
        Assert.Equal("expired", state.Execute(new MakeOffer(), "id").Status);
    }

    [Fact]
    public void An_existing_index_gets_the_new_result_although_the_setter_discards_it()
    {
        PutEarlier<IndexedShop<Deadline>>("""{"Until":1,"Status":"open"}""");
        Today = 5;

        _rows.Run<IndexedShop<Deadline>>(static s => s.Bills["a"] = s.Bills["a"]);

        Assert.Equal(["a"], _rows.View<IndexedShop<Deadline>>().ByStatus.Find("expired").Keys);
    }

    [Fact]
    public void An_edited_getter_does_not_overwrite_an_indexed_amount()
    {
        PutEarlier<IndexedShop<Rounded>>("""{"Status":5}""");
        _rows.Put("a", """{"Status":5.5}""");
        Assert.Throws<StateFormatException>(
            () => _rows.Run<IndexedShop<Rounded>>(static s => s.Bills["a"] = s.Bills["a"]));
    }

    [Fact]
    public void A_clock_elsewhere_in_the_class_does_not_excuse_an_edited_setter()
    {
        PutEarlier<Shop<Taxed>>("""{"Gross":107,"Day":1}""");
        Assert.Contains("$.Gross", Assert.Throws<StateFormatException>(Read<Taxed>).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_getter_must_not_hide_the_property_of_another_version()
    {
        PutEarlier<Shop<Catalog>>($$"""{"Offers":[{"Vip":true,{{Open[1..]}}]}""");
        Today = 5;

        var refusal = Assert.Throws<StateFormatException>(Read<Catalog>);

        Assert.Contains("unknown property Vip", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_clock_may_tick_at_any_moment_of_a_read()
    {
        Countdown.ReadsUntilTick = int.MaxValue;
        StoreAndWait(new Auction(new(9)));
        for (var reads = 0; reads < 20; reads++)
        {
            Countdown.ReadsUntilTick = reads;
            Assert.Equal(9, Read<Auction>().Countdown.End);
        }
    }

    private void StoreAndWait<T>(T value, bool isEarlierRow = false)
        where T : notnull
    {
        var writer = isEarlierRow ? new SharedRows() : _rows;
        writer.Run<Shop<T>>(s => s.Bills["a"] = value);
        if (isEarlierRow)
        {
            PutEarlier<Shop<T>>(writer.JsonOf("a").ToJsonString());
        }
        Today = 5;
    }

    private void PutEarlier<T>(string row)
        where T : TypedStateMachine, new()
    {
        _rows.PutReleasedShapeOf<T>();
        _rows.Put("a", row);
        _rows.Start<T>();
    }

    private T Read<T>()
        where T : notnull => _rows.View<Shop<T>>().Bills["a"];

    internal class Shop<T>() : TypedStateMachine(VaryingPropertyJson.Default)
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

    internal sealed class Plan(int start)
    {
        public int Start { get; } = Math.Max(start, Today);

        public int Due { get; set => field = Math.Max(value, Today); }

        public List<int> Days { get; set => field = value.FindAll(static day => day >= Today); } = [];
    }

    internal sealed class Fare
    {
        public int Until { get; set; }

        [JsonIgnore]
        public int Cents { get; set; }

        public int Price { get => Today > Until ? 0 : Cents / 100; set => Cents = value * 100; }
    }

    internal sealed class Voucher : IJsonOnDeserialized
    {
        public int Credit { get; set; }

        public int Points { get; set; }

        public int Until
        {
            get;
            set
            {
                field = value;
                Credit = Today > value ? 0 : Credit;
            }
        }

        void IJsonOnDeserialized.OnDeserialized() => Points = Today > Until ? 0 : Points;
    }

    internal class Period
    {
        public int Year { get => Years().Append(field).Max(); set; }

        protected virtual IEnumerable<int> Years() => [];
    }

    internal sealed class Season : Period
    {
        protected override IEnumerable<int> Years()
        {
            yield return DateTime.UtcNow.Year;
        }
    }

    internal sealed record Deadline(int Until)
    {
        public string Status
        {
            get => Today > Until ? "expired" : "open";
            set => ArgumentNullException.ThrowIfNull(value);
        }
    }

    internal sealed record Auction(Countdown Countdown);

    internal sealed record Countdown(int End)
    {
        public static int ReadsUntilTick { get; set; }

        public int Left
        {
            get
            {
                ReadsUntilTick--;
                return End - Today - (ReadsUntilTick < 0 ? 1 : 0);
            }
        }
    }

    internal sealed class Rounded
    {
        public decimal Status { get => Math.Round(field); set; }
    }

    internal sealed class Taxed
    {
        private static readonly decimal Step = Math.Abs(10m);

        public decimal Gross { get; set => field = Enumerable.Repeat(value, 1).Sum(static net => net - (net % Step)); }

        public int Day { get; set => field = Math.Max(value, Today); } = Today;
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(MakeOffer))]
    [JsonSerializable(typeof(Catalog))]
    [JsonSerializable(typeof(Plan))]
    [JsonSerializable(typeof(Auction))]
    [JsonSerializable(typeof(Fare))]
    [JsonSerializable(typeof(Voucher))]
    [JsonSerializable(typeof(Season))]
    [JsonSerializable(typeof(Rounded))]
    [JsonSerializable(typeof(Taxed))]
    [JsonSerializable(typeof(List<Deadline>))]
    internal sealed partial class VaryingPropertyJson : JsonSerializerContext;
}
