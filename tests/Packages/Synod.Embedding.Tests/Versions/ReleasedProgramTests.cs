using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using static Synod.Embedding.Tests.Versions.BillingTests;

namespace Synod.Embedding.Tests.Versions;

/// <summary>Programs that have worked with the release 0.3.0 go on with their rows.</summary>
public sealed partial class ReleasedProgramTests
{
    private readonly SharedRows _rows = new();

    [Fact]
    public void A_row_with_an_ignored_value_can_be_copied()
    {
        Update<Bill, Ignoring>("""{"Net":100,"Gross":107}""");

        _rows.Run<Ledger<Ignoring>>(static s => s.Bills["b"] = s.Bills["a"] with { Net = 1 });
        _rows.Run<Ledger<Ignoring>>(static s => s.Bills["a"] = s.Bills["a"] with { Net = 2 });
        _rows.Run<Ledger<Ignoring>>(static s => s.Bills["c"] = s.Bills["a"] with { Net = 3 });
        _rows.Run<Ledger<Ignoring>>(static s => s.Bills["a"] = new(4));

        Assert.Equal([new(4, 107), new(1), new(3)], _rows.View<Ledger<Bill>>().Bills.Values);
    }

    [Fact]
    public void A_formula_may_change_although_the_property_was_once_required()
    {
        _rows.PutReleasedShapeOf<Ledger<RequiredBill>>();
        Update<Calculating, Raised>("""{"Net":100,"Gross":119}""");
        Assert.Equal(120, Read<Raised>().Gross);
    }

    [Fact]
    public void A_property_with_an_empty_setter_may_depend_on_the_date()
    {
        _rows.Run<Ledger<Deadline>>(static s => s.Bills["a"] = new(1));
        Deadline.Today = 2;
        Assert.True(Read<Deadline>().IsOverdue);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_getter_may_show_a_status_that_depends_on_the_date(bool isEarlierRow)
    {
        Offer.HasEnded = false;
        if (isEarlierRow)
        {
            Update<Offer, Offer>("""{"Price":5,"Status":1,"IsValid":true}""");
        }
        else
        {
            _rows.Run<Ledger<Offer>>(static s => s.Bills["a"] = new() { Price = 5, Status = OfferStatus.Open });
        }
        Offer.HasEnded = true;

        Assert.Equal((OfferStatus.Expired, false), (Read<Offer>().Status, Read<Offer>().IsValid));
        _rows.Run<Ledger<Offer>>(static s => s.Bills["a"].Price++);
        Assert.Equal(6, Read<Offer>().Price);
    }

    [Fact]
    public void A_new_getter_must_not_replace_a_stored_status()
    {
        _rows.Run<Ledger<PlainOffer>>(static s => s.Bills["a"] = new(5, OfferStatus.Open));
        Offer.HasEnded = true;
        Assert.Contains("$.Status", Assert.Throws<StateFormatException>(Read<Offer>).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_getter_must_not_replace_a_stored_amount()
    {
        Update<Offer, Offer>("""{"Price":5.5,"Status":2,"IsValid":false}""");
        Assert.Contains("$.Price", Assert.Throws<StateFormatException>(Read<Offer>).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_getter_must_not_mask_a_stored_text()
    {
        _rows.Run<Ledger<Trimmed>>(static s => s.Bills["a"] = new() { Name = "Ann" });
        Assert.Contains("$.Name", Assert.Throws<StateFormatException>(Read<Masked>).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_setter_keeps_its_value_beside_an_ignored_field()
    {
        Update<Countdown, Countdown>("""{"Day":9,"Left":8}""");
        Assert.Equal(4, Read<Countdown>().Left);
        _rows.Run<Ledger<Countdown>>(static s => s.Bills["a"] = s.Bills["a"] with { Day = 10 });
        Assert.Equal("""{"Day":10,"Left":8}""", _rows.JsonOf("a").ToJsonString());
    }

    [Fact]
    public void An_item_with_an_empty_setter_and_an_outdated_value_can_be_edited_again_and_again()
    {
        Update<List<Countdown>, List<Countdown>>("""[{"Day":9,"Left":8}]""");
        _rows.Run<Ledger<List<Countdown>>>(static s => s.Bills["a"][0] = new(10));
        _rows.Run<Ledger<List<Countdown>>>(static s => s.Bills["a"][0] = new(11));
        Assert.Equal(6, Read<List<Countdown>>()[0].Left);
        Assert.Equal("""[{"Day":11,"Left":["$uncertain",[8]]}]""", _rows.JsonOf("a").ToJsonString());
    }

    [Fact]
    public void A_setter_may_normalize_an_earlier_value()
    {
        Update<Contact, Contact>("""{"Code":"ann","Note":""}""");
        _rows.Run<Ledger<Contact>>(static s => s.Bills["a"] = s.Bills["a"]);
        Assert.Equal("""{"Code":"ANN","Note":null}""", _rows.JsonOf("a").ToJsonString());
    }

    [Fact]
    public void An_earlier_value_of_a_second_view_does_not_undo_a_change()
    {
        Update<Money, Money>("""{"Cents":100,"Euros":1.001}""");
        _rows.Run<Ledger<Money>>(static s => s.Bills["a"].Cents = 200);
        Assert.Equal(200, Read<Money>().Cents);
    }

    [Fact]
    public void A_setter_must_not_fill_its_field_in_place_of_the_stored_value()
    {
        Update<Bill, Overwriting>("""{"Net":100,"Gross":107}""");
        Assert.Throws<StateFormatException>(Read<Overwriting>);
    }

    private void Update<TWriter, TReader>(string row)
        where TWriter : notnull
        where TReader : notnull
    {
        _rows.PutReleasedShapeOf<Ledger<TWriter>>();
        _rows.Put("a", row);
        _rows.Start<Ledger<TReader>>();
    }

    private T Read<T>()
        where T : notnull => _rows.View<Ledger<T>>().Bills["a"];

    internal sealed class Ledger<T>() : TypedStateMachine(ReleasedProgramJson.Default)
        where T : notnull
    {
        public Table<T> Bills => Table<T>("bills");
    }

    internal sealed record RequiredBill(decimal Net, decimal Gross);

    internal sealed record Deadline(int Day)
    {
        public static int Today { get; set; }

        public bool IsOverdue { get => Day < Today; set => _ = value; }
    }

    internal enum OfferStatus { Draft, Open, Expired }

    internal sealed record PlainOffer(decimal Price, OfferStatus Status, bool IsValid = false);

    internal sealed class Offer
    {
        public static bool HasEnded { get; set; }

        public decimal Price { get => Math.Round(field); set; }

        public OfferStatus Status { get => HasEnded && field == OfferStatus.Open ? OfferStatus.Expired : field; set; }

        public bool IsValid { get => Status == OfferStatus.Open; set => _ = value; }

        [JsonIgnore]
        public string? Hint { get; set; }
    }

    internal sealed class Masked
    {
        public string? Name { get => field is null ? null : "***"; set; }
    }

    internal sealed class Trimmed
    {
        public string? Name { get => field?.Trim(); set; }
    }

    internal sealed record Countdown(int Day)
    {
        public int Left { get => Day - 5; set => _ = value; }

        [JsonIgnore]
        public string? Hint { get; set; }
    }

    internal sealed class Contact(string code)
    {
        public string Code { get; } = code.ToUpperInvariant();

        public string? Note { get; set => field = value is "" ? null : value; }
    }

    internal sealed class Money
    {
        public int Cents { get; set; }

        public decimal Euros { get => Cents / 100m; set => Cents = (int)(value * 100); }
    }

    internal sealed record Overwriting(decimal Net)
    {
        public decimal Gross { get; set => field = Net * 1.19m; }
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Bill))]
    [JsonSerializable(typeof(RequiredBill))]
    [JsonSerializable(typeof(Ignoring))]
    [JsonSerializable(typeof(Calculating))]
    [JsonSerializable(typeof(Raised))]
    [JsonSerializable(typeof(Deadline))]
    [JsonSerializable(typeof(Contact))]
    [JsonSerializable(typeof(Money))]
    [JsonSerializable(typeof(Masked))]
    [JsonSerializable(typeof(Trimmed))]
    [JsonSerializable(typeof(List<Countdown>))]
    [JsonSerializable(typeof(Offer))]
    [JsonSerializable(typeof(PlainOffer))]
    [JsonSerializable(typeof(Overwriting))]
    internal sealed partial class ReleasedProgramJson : JsonSerializerContext;
}
