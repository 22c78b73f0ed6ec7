using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests;

/// <summary>The JSON context omits null and 0, and the second version of the command has a further property.</summary>
public sealed partial class OmittedValueTests
{
    [Theory]
    [InlineData(null, 0, "gift", 0)]
    [InlineData("gift", 0, null, 0)]
    [InlineData(null, 0, null, 5)]
    [InlineData(null, 5, null, 0)]
    public void An_omitted_value_differs_from_a_set_one_in_another_version(
        string? note, int tip, string? otherNote, int otherTip)
    {
        var old = new TestState<First>();
        var next = old.StartBeside<Second>();
        Assert.Equal(1, old.Execute(new First.Pay(note, tip), "a"));
        Assert.Equal(2, next.Execute(new Second.Pay(note, tip, "EUR"), "b"));

        Assert.Throws<RequestIdReusedException>(() => next.Execute(new Second.Pay(otherNote, otherTip, "EUR"), "a"));
        Assert.Throws<RequestIdReusedException>(() => old.Execute(new First.Pay(otherNote, otherTip), "b"));
        Assert.Equal(1, next.Execute(new Second.Pay(note, tip, "EUR"), "a"));
        Assert.Equal(2, old.Execute(new First.Pay(note, tip), "b"));
    }

    private sealed class First() : ContractState(TipJson.Default)
    {
        public Cell<int> Count => Cell("count", 0);

        internal sealed record Pay(string? Note = null, int Tip = 0) : ICommand<First, int>
        {
            public int Apply(First state) => ++state.Count.Value;
        }
    }

    private sealed class Second() : ContractState(TipJson.Default)
    {
        public Cell<int> Count => Cell("count", 0);

        internal sealed record Pay(string? Note = null, int Tip = 0, string? Currency = null) : ICommand<Second, int>
        {
            public int Apply(Second state) => ++state.Count.Value;
        }
    }

    [JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonSerializable(typeof(First.Pay), TypeInfoPropertyName = "FirstPay")]
    [JsonSerializable(typeof(Second.Pay), TypeInfoPropertyName = "SecondPay")]
    private sealed partial class TipJson : JsonSerializerContext;
}
