using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Tests.Typed.Histories;
using Synod.Contracts.Typed;

namespace Synod.Contracts.Tests.Typed;

/// <summary>A row in a kept answer is converted exactly once, also if only one version declares that answer.</summary>
public sealed partial class InnerRowTests
{
    private static readonly Func<JsonNode, JsonNode> ToEuros =
        RowUpgrade.Convert("Price", static cents => (decimal)cents! / 100, static euros => (decimal)euros! * 100);

    private readonly Replica _replica = new(members: 2);

    [Fact]
    public void A_version_without_the_declaration_converts_no_row_again()
    {
        var old = _replica.Deploy(new Euros(), 0, 1);
        var next = _replica.Deploy(new Declaring(), 0);
        Buy(next, 25);

        AssertRefused(old);
        Assert.Equal(25, Buy(next));
    }

    [Fact]
    public void A_version_without_the_contract_converts_no_row_again()
    {
        var old = _replica.Deploy(new OlderEuros(), 0, 1);
        Buy(_replica.Deploy(new Declaring(), 0), 25);

        AssertRefused(old);
    }

    [Fact]
    public void A_pending_declaration_without_the_contract_converts_no_row_again()
    {
        _replica.Deploy(new OlderEuros(), 0, 1, 0);
        Buy(_replica.Deploy(new OlderDeclaring(), 0), 25);

        AssertRefused(new OlderEuros());
        Assert.Equal(25, Buy(new OlderDeclaring()));
    }

    [Fact]
    public void A_late_declaration_does_not_skip_the_conversion_of_a_row()
    {
        Buy(_replica.Deploy(new OlderCents(), 0, 1), 2500);
        _replica.Deploy(new Euros(), 0, 1);

        Assert.Equal(25, Buy(_replica.Deploy(new Declaring(), 0, 1)));
        AssertRefused(_replica.Deploy(new Removing(), 0, 1));
    }

    [Fact]
    public void The_move_does_not_both_convert_a_row_and_declare_its_answer()
    {
        var old = _replica.Deploy(new OlderCents(), 0, 1);

        Assert.Matches("receipts.*orders.*next deployment", _replica.Start(0, new Declaring()));
        Assert.NotEmpty(StateShape.Of<Declaring>().ConflictsWith(StateShape.Of<OlderCents>()));
        Buy(_replica.Deploy(new Euros(), 0), 25);
        Assert.Equal(2500, Buy(old));
    }

    [Fact]
    public void The_move_may_declare_an_answer_and_convert_another_table()
    {
        var old = _replica.Deploy(new OlderWithFees(), 0, 1);
        Buy(_replica.Deploy(new ConvertingFees(), 0), 2500);

        Assert.Equal(2500, Buy(old));
    }

    private void AssertRefused(TypedStateMachine version) =>
        Assert.Matches("carried out", Assert.Throws<StateFormatException>(() => Buy(version)).Message);

    private decimal Buy(TypedStateMachine version, decimal price = 0)
    {
        Purchase.Price = price;
        var command = new StoredCommand<TypedStateMachine>(version.Json, new Purchase(), "id");
        var attempt = _replica.Execute(version, command);
        return attempt.Error is { } error ? throw error : ((Receipt)attempt.Answer!).Order.Price;
    }

    private sealed class OlderCents() : TypedStateMachine(OrderJson.Default)
    {
        public Table<Order> Orders => Table<Order>("orders");
    }

    private sealed class OlderWithFees() : TypedStateMachine(OrderJson.Default)
    {
        public Table<Order> Orders => Table<Order>("orders");

        public Table<Fee> Fees => Table<Fee>("fees");
    }

    private sealed class ConvertingFees() : ContractState(OrderJson.Default)
    {
        public Table<Order> Orders => Table<Order>("orders");

        public Table<Fee> Fees => Table<Fee>("fees", ToEuros);

        public AnswerUpgrades Receipts => UpgradeAnswers<Receipt>("receipts");
    }

    private class OlderEuros() : TypedStateMachine(OrderJson.Default)
    {
        public Table<Order> Orders => Table<Order>("orders", ToEuros);
    }

    private sealed class OlderDeclaring : OlderEuros
    {
        public AnswerUpgrades Receipts => UpgradeAnswers<Receipt>("receipts", RowUpgrade.Remove("Note"));
    }

    private class Euros() : ContractState(OrderJson.Default)
    {
        public Table<Order> Orders => Table<Order>("orders", ToEuros);
    }

    private sealed class Declaring : Euros
    {
        public AnswerUpgrades Receipts => UpgradeAnswers<Receipt>("receipts");
    }

    private sealed class Removing : Euros
    {
        public AnswerUpgrades Receipts => UpgradeAnswers<Receipt>("receipts", RowUpgrade.Remove("Note"));
    }

    private sealed record Order(decimal Price);

    private sealed record Fee(decimal Price);

    private sealed record Receipt(Order Order);

    private sealed record Purchase : ICommand<TypedStateMachine, Receipt>
    {
        public static decimal Price { get; set; }

        public Receipt Apply(TypedStateMachine state) => new(new(Price));
    }

    [JsonSerializable(typeof(Purchase)), JsonSerializable(typeof(Receipt)), JsonSerializable(typeof(Fee))]
    private sealed partial class OrderJson : JsonSerializerContext;
}
