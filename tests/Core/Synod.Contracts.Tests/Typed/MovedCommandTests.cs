using System.Text.Json.Serialization;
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

    private sealed record Line(int Count, int Price)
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
