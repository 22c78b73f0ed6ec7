using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

public sealed partial class NullArgumentTests
{
    [Theory]
    [InlineData(2, "a", "a2 a3")]
    [InlineData(null, "a", "a a1 a2 a3")]
    [InlineData(2, "b", "a2 a3 ab2")]
    public void A_null_after_the_shared_values_of_a_range_is_an_open_end(int? from, string lastSku, string expected)
    {
        var stock = new TestState<Stock>();
        List<Loan> loans = [new("a", null), new("a", 1), new("a", 2), new("a", 3), new("ab", 2), new("b", 2)];
        loans.ForEach(loan => stock.Run(s => s.Loans[$"{loan.Sku}{loan.Day}"] = loan));

        var found = stock.State.ByDay.Range(("a", from), (lastSku, default(int?))).Keys;

        Assert.Equal(expected, string.Join(' ', found));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Each_call_with_a_null_request_id_is_a_new_command()
    {
        var directory = Directory.CreateTempSubdirectory("synod-null-");
        var options = new SynodNodeOptions
        {
            DataDirectory = directory.FullName,
            RequestTimeout = TimeSpan.FromMinutes(1),
        };
        await using (var node = await SynodNode.StartAsync(options.AddStateMachine<Stock>("stock")))
        {
            var count = Act.On<Stock>(static s => ++s.Calls.Value);
            Assert.Equal(1, await node.StateMachine<Stock>("stock").ExecuteAsync(count, requestId: null));
            Assert.Equal(2, await node.StateMachine<Stock>("stock").ExecuteAsync(count, requestId: null));
        }
        directory.Delete(recursive: true);
    }

    private sealed class Stock() : ContractState(LoanJson.Default)
    {
        public Table<Loan> Loans => Table<Loan>("loans");

        public TableIndex<Loan> ByDay => Loans.Index(nameof(Loan.Sku), nameof(Loan.Day));

        public Cell<int> Calls => Cell("calls", 0);
    }

    private sealed record Loan(string Sku, int? Day) : OpenRecord;

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Loan))]
    private sealed partial class LoanJson : JsonSerializerContext;
}
