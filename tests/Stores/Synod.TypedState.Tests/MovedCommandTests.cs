using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Tests.Histories;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Tests;

/// <summary>
/// A version without the contract has counted six commands. The id of an order names its line and its extras. The
/// recorded answers have the names of this class and its commands.
/// </summary>
public sealed partial class MovedCommandTests
{
    private readonly Replica _replica = Replica.Recorded("commands", members: 1);
    private readonly ContractState _moved;

    public MovedCommandTests() => _moved = _replica.Move(new Moved());

    [Fact]
    public void A_command_with_omitted_values_can_be_repeated_after_the_move()
    {
        Assert.Equal(new Attempt(1, null), Execute(new Increase(), "omitted"));
        Assert.Equal(new Attempt(7, null), Execute(new Increase(), "new"));
        Assert.IsType<RequestIdReusedException>(Execute(new Increase("other"), "new").Error);
    }

    [Theory]
    [InlineData("line", 2, "line tea")]
    [InlineData("tea", 3, "tea rum")]
    [InlineData("empty", 4, "tea")]
    [InlineData("line tea rum", 5, "line tea")]
    [InlineData("line tea", 6, "line rum")]
    public void An_order_can_be_repeated_after_the_move_but_not_with_other_keys(string id, int answer, string other)
    {
        AssertRecognized();
        GiveFormat7(id);
        AssertRecognized();

        void AssertRecognized()
        {
            Assert.Equal(new Attempt(answer, null), Execute(OrderOf(id), id));
            Assert.IsType<RequestIdReusedException>(Execute(OrderOf(other), id).Error);
        }
    }

    private static Order OrderOf(string words) => new(
        words.StartsWith("line", StringComparison.Ordinal) ? [new(2, 50)] : [],
        words.Split(' ').Except(["line", "empty"]).ToDictionary(static key => key, static _ => 1));

    private Attempt Execute(ICommand<Moved> command, string id) =>
        _replica.Execute(_moved, new StoredCommand<Moved>(_moved.Json, command, id));

    /// <summary>A note of that format ends before the objects.</summary>
    private void GiveFormat7(string id)
    {
        var key = new RowKey(RowKey.Answers, id);
        var row = _replica.Rows.Find(key)!;
        var note = AnswerNote.Read(row.Json.AsMemory(Array.IndexOf(row.Json, (byte)0, sizeof(uint)) + 1));
        var shorter = row with { Json = row.Json[..^(1 + (2 * sizeof(uint) * note.Objects!.Length))] };
        _replica.Execute(_moved, new Upkeep.Step(nameof(GiveFormat7), work => work.Put(key, shorter)));
    }

    private sealed class Moved() : ContractState(OmittingJson.Default)
    {
        public Cell<int> Count => Cell("count", 0);
    }

    private sealed record Increase(
        string? Note = null, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Extra = 0)
        : ICommand<Moved, int>
    {
        public int Apply(Moved state) => ++state.Count.Value;
    }

    private sealed record Line(int Count, int Price) : OpenRecord
    {
        public int Total => Count * Price;
    }

    private sealed record Order(List<Line> Lines, Dictionary<string, int> Extras) : ICommand<Moved, int>
    {
        public int Apply(Moved state) => ++state.Count.Value;
    }

    [JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(Increase)), JsonSerializable(typeof(Order))]
    private sealed partial class OmittingJson : JsonSerializerContext;
}
