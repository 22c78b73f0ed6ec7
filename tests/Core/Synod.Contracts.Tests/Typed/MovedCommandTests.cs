using System.Text.Json.Serialization;
using Synod.Contracts.Tests.Typed.Histories;
using Synod.Contracts.Typed;

namespace Synod.Contracts.Tests.Typed;

public sealed partial class MovedCommandTests
{
    private interface ICounter
    {
        Cell<int> Count { get; }
    }

    [Fact]
    public void A_command_with_omitted_values_can_be_repeated_during_the_move_to_the_contract()
    {
        var old = new TestState<Older>();
        Assert.Equal(1, old.Execute(new Increase(), "a"));
        var moved = old.StartBeside<Moved>();
        Assert.Equal(2, moved.Execute(new Increase(), "b"));

        Assert.Equal(1, moved.Execute(new Increase(), "a"));
        Assert.Equal(2, old.Execute(new Increase(), "b"));
        Assert.Throws<RequestIdReusedException>(() => moved.Execute(new Increase("other"), "b"));
    }

    [Fact]
    public void A_command_with_objects_and_calculations_can_be_repeated_during_the_move()
    {
        var old = new TestState<Older>();
        var moved = old.StartBeside<Moved>();
        var order = new Order([new(2, 50)], []);
        Assert.Equal(1, old.Execute(order, "a"));
        Assert.Equal(2, moved.Execute(order, "b"));

        Assert.Equal(1, moved.Execute(order, "a"));
        Assert.Equal(2, old.Execute(order, "b"));
    }

    [Fact]
    public void Other_keys_make_another_command_during_the_move()
    {
        var old = new TestState<Older>();
        var moved = old.StartBeside<Moved>();
        old.Execute(new Order([], new() { ["tea"] = 1 }), "a");
        moved.Execute(new Order([], new() { ["tea"] = 1 }), "b");
        var other = new Order([], new() { ["tea"] = 1, ["rum"] = 9 });

        Assert.Throws<RequestIdReusedException>(() => moved.Execute(other, "a"));
        Assert.Throws<RequestIdReusedException>(() => old.Execute(other, "b"));
    }

    [Theory]
    [InlineData("tea", "tea rum", 0)]
    [InlineData("", "tea", 0)]
    [InlineData("tea rum", "tea", 1)]
    [InlineData("tea", "rum", 1)]
    public void Other_keys_make_another_command_than_one_of_the_release_0_4_0(string kept, string other, int lines)
    {
        var replica = new Replica(members: 1);
        var old = replica.Deploy(new Older(), 0);
        Repeat(old, kept);
        var key = new RowKey(RowKey.Answers, "a");
        var row = replica.Rows.Find(key)!;
        var note = AnswerNote.Read(row.Json.AsMemory(Array.IndexOf(row.Json, (byte)0, sizeof(uint)) + 1));
        var released = row with { Json = row.Json[..^(1 + (2 * sizeof(uint) * note.Objects!.Length))] };
        replica.Execute(old, new Upkeep.Step("Remove the objects from the note", work => work.Put(key, released)));
        Assert.IsType<RequestIdReusedException>(Repeat(old, other).Error);

        var moved = replica.Deploy(new Moved(), 0);

        Assert.IsType<RequestIdReusedException>(Repeat(moved, other).Error);
        Assert.Equal(new Attempt(1, null), Repeat(moved, kept));

        Attempt Repeat(TypedStateMachine version, string keys)
        {
            var extras = keys.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var order = new Order(
                [.. Enumerable.Repeat(new Line(2, 50), lines)], extras.ToDictionary(static key => key, static _ => 1));
            return replica.Execute(version, new StoredCommand<TypedStateMachine>(version.Json, order, "a"));
        }
    }

    private sealed class Older() : TypedStateMachine(OmittingJson.Default), ICounter
    {
        public Cell<int> Count => Cell("count", 0);
    }

    private sealed class Moved() : ContractState(OmittingJson.Default), ICounter
    {
        public Cell<int> Count => Cell("count", 0);
    }

    private sealed record Increase(
        string? Note = null, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Extra = 0)
        : ICommand<TypedStateMachine, int>
    {
        public int Apply(TypedStateMachine state) => ++((ICounter)state).Count.Value;
    }

    private sealed record Line(int Count, int Price) : OpenRecord
    {
        public int Total => Count * Price;
    }

    private sealed record Order(List<Line> Lines, Dictionary<string, int> Extras) : ICommand<TypedStateMachine, int>
    {
        public int Apply(TypedStateMachine state) => ++((ICounter)state).Count.Value;
    }

    [JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(Increase)), JsonSerializable(typeof(Order))]
    private sealed partial class OmittingJson : JsonSerializerContext;
}
