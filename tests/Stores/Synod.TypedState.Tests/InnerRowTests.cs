using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Tests.Histories;

namespace Synod.TypedState.Tests;

/// <summary>A row in a kept answer is converted exactly once, also if only one version declares that answer.</summary>
public sealed partial class InnerRowTests
{
    private static readonly Func<JsonNode, JsonNode> ToEuros =
        RowUpgrade.Convert("Price", static cents => (decimal)cents! / 100, static euros => (decimal)euros! * 100);

    private Replica _replica = new(members: 2);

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
    public void A_late_declaration_does_not_skip_the_conversion_of_a_row()
    {
        // A version without the contract has kept a receipt for 2500 cents.
        _replica = Replica.Recorded("answer-with-row", members: 2);
        _replica.Move(new Euros());

        Assert.Equal(25, Buy(_replica.Deploy(new Declaring(), 0, 1)));
        AssertRefused(_replica.Deploy(new Removing(), 0, 1));
    }

    [Fact]
    public void The_move_can_both_convert_a_row_and_declare_its_answer()
    {
        _replica = Replica.Recorded("answer-with-row", members: 2);

        Assert.Equal(25, Buy(_replica.Move(new Declaring())));
    }

    private void AssertRefused(ContractState version) =>
        Assert.Matches("carried out", Assert.Throws<StateFormatException>(() => Buy(version)).Message);

    private decimal Buy(ContractState version, decimal price = 0)
    {
        Purchase.Price = price;
        var command = new StoredCommand<ContractState>(version.Json, new Purchase(), "id");
        var attempt = _replica.Execute(version, command);
        return attempt.Error is { } error ? throw error : ((Receipt)attempt.Answer!).Order.Price;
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

    private sealed record Receipt(Order Order);

    private sealed record Purchase : ICommand<ContractState, Receipt>
    {
        public static decimal Price { get; set; }

        public Receipt Apply(ContractState state) => new(new(Price));
    }

    [JsonSerializable(typeof(Purchase)), JsonSerializable(typeof(Receipt))]
    private sealed partial class OrderJson : JsonSerializerContext;
}
