using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>An older version copies and adds objects beside those with a property that it lacks.</summary>
public sealed partial class CopiedObjectTests
{
    private readonly TestState<Shop<Item>> _old = new();
    private readonly TestState<Shop<NotedItem>> _new;

    public CopiedObjectTests()
    {
        _new = _old.StartBeside<Shop<NotedItem>>();
        _old.Run(s => s.Items["plain"] = new("pie", 3, 30));
        _new.Run(s => (s.Items["a"], s.Items["b"]) = (new("tea", 1, 10, "hot"), new("ice", 2, 20, "cold")));
        _new.Run(s => s.Orders["a"] = new([[new("tea", 1, 10, "hot"), new("ice", 2, 20, "cold")]]));
        _new.Run(s => s.Orders["b"] = new([], new("gin", 4, 40, "dry")));
        _new.Run(s => s.Orders["c"] = new(
            [], ByName: new() { ["x"] = new("", 1, 1, "x"), ["y"] = new("", 2, 2, "y") }));
    }

    [Theory]
    [InlineData("a", "new", 8)]
    [InlineData("plain", "new", 8)]
    [InlineData("a", "b", 7)] // An object in the place of a row that keeps no value of another one is an update.
    [InlineData("plain", "b", 7)]
    public void A_copy_has_the_unknown_property_of_its_source_or_is_refused(string source, string target, int ways) =>
        Assert.All(Enumerable.Range(0, ways), changed =>
        {
            _new.Run(s => (s.Items.Remove("new"), s.Items["b"] = new("ice", 2, 20, "cold")));
            var refusal = Record.Exception(() => _old.Run(s => s.Items[target] = Changed(s.Items[source], changed)));
            Assert.True(
                refusal is StateFormatException || _new.State.Items[target].Note == _new.State.Items[source].Note);
        });

    [Fact]
    public void A_swap_is_refused_if_the_objects_keep_any_value() => Assert.All(Enumerable.Range(0, 7), changed =>
    {
        Refused(s => (s.Items["a"], s.Items["b"]) = (Changed(s.Items["b"], changed), Changed(s.Items["a"], changed)));
        Refused(s => s.Orders["c"].ByName is { } all
            ? (all["x"], all["y"]) = (Changed(all["y"], changed & 3), Changed(all["x"], changed & 3))
            : null);
    });

    [Fact]
    public void A_copy_with_texts_of_two_objects_is_refused()
    {
        var old = new TestState<OldTheatre>();
        old.StartBeside<Theatre>().Run(
            s => (s.Tickets["a"], s.Tickets["b"]) = (new("ann", "one", Price: 1), new("bob", "two", Price: 2)));

        Assert.Throws<StateFormatException>(
            () => old.Run(s => s.Tickets["a"] = s.Tickets["b"] with { Show = s.Tickets["a"].Show }));
    }

    [Fact]
    public void A_copy_in_a_nested_list_is_refused_and_a_new_item_is_not()
    {
        Refused(s => Add(s, lines => lines[0] with { Name = "rum" }));

        _old.Run(s => Add(s, static _ => new("rum", 1, 10)));

        Assert.Equal(["hot", "cold", null], _new.State.Orders["a"].Boxes[0].Select(static item => item.Note));

        static bool Add(Shop<Item> shop, Func<List<Item>, Item> create)
        {
            var lines = shop.Orders["a"].Boxes[0];
            lines.Add(create(lines));
            return true;
        }
    }

    [Fact]
    public void A_copy_of_whichever_row_comes_first_is_refused()
    {
        Refused(s => s.Items["new"] = Changed(s.Items.Values.First(), 7));
        Refused(s => s.Items["new"] = Changed(s.Items.GetValueOrDefault("a") ?? new("", 0, 0), 1));
        Refused(s => s.Items.TryAdd("new", new("rum", 1, 10))
            && s.Items.WithPrefix("a").All(row => s.Items.TryAdd("next", Changed(row.Value, 1))));
    }

    [Fact]
    public void A_command_that_only_looks_at_other_rows_adds_and_changes_rows()
    {
        _old.Run(s => s.Items.Values.All(static item => item.Name != "rum")
            && s.Items.TryAdd($"z{Guid.NewGuid()}", new("rum", 1, 10)));
        _old.Run(s => s.Items.Values.Count(static item => item.Count == 1) < 5
            ? s.Items["b"] = s.Items["b"] with { Name = "gin", Count = 1 }
            : null);

        Assert.Equal(["hot", "cold", null, null], _new.State.Items.Values.Select(static item => item.Note));
        Assert.Equal(new("gin", 1, 20, "cold"), _new.State.Items["b"]);
    }

    [Fact]
    public void Rows_that_keep_their_keys_and_texts_may_exchange_values()
    {
        _old.Run(s => (s.Items["a"], s.Items["b"]) =
            (s.Items["a"] with { Count = 2 }, s.Items["b"] with { Count = 1 }));

        Assert.Equal([new("tea", 2, 10, "hot"), new("ice", 1, 20, "cold")], _new.State.Items.Values.Take(2));
    }

    [Fact]
    public void An_inner_object_that_moves_leaves_no_property_in_its_place()
    {
        _old.Run(s => s.Orders["b"] = s.Orders["b"] with { Gift = new("rum", 5, 50), Former = s.Orders["b"].Gift });

        Assert.Equal((null, "dry"), (_new.State.Orders["b"].Gift!.Note, _new.State.Orders["b"].Former!.Note));
    }

    [Fact]
    public void An_inner_object_of_a_row_without_unknown_properties_gets_none()
    {
        _old.Run(s => s.Orders["plain"] = new([], new("", 7, 7)));

        _old.Run(s => s.Orders["plain"].Gift is { } gift ? s.Orders["c"].ByName!["x"] = gift : null);

        Assert.Equal(new("", 7, 7), _new.State.Orders["c"].ByName!["x"]);
    }

    [Fact]
    public void A_move_of_a_set_whose_items_cannot_be_told_apart_is_refused()
    {
        _new.Run(s => s.Orders["set"] = new([], Sorted: [new("tea", 2, 0, "a"), new("ice", 1, 0, "b")]));

        Refused(s => s.Orders.Remove("set", out var order) && s.Orders.TryAdd("moved", order));
    }

    [Fact]
    public void Another_subtype_in_the_place_of_an_object_is_refused()
    {
        _old.StartBeside<NotedStages>().Run(s => s.Stages["a"] = new NotedHeld { Note = "paid" });

        Refused(s => s.Stages["a"] = new Sold());
    }

    /// <summary>Each bit changes one property.</summary>
    private static Item Changed(Item item, int bits) => item with
    {
        Name = (bits & 1) == 0 ? item.Name : "rum",
        Count = (bits & 2) == 0 ? item.Count : 8,
        Price = (bits & 4) == 0 ? item.Price : 80,
    };

    private void Refused(Func<Shop<Item>, object?> command) => Assert.Contains(
        "it is not certain", Assert.Throws<StateFormatException>(() => _old.Run(command)).Message);

    internal sealed class Shop<T>() : TypedStateMachine(CopiesJson.Default)
        where T : notnull
    {
        public Table<T> Items => Table<T>("items");

        public Table<Order<T>> Orders => Table<Order<T>>("orders");

        public Table<Stage> Stages => Table<Stage>("stages");
    }

    internal sealed class NotedStages() : TypedStateMachine(CopiesJson.Default)
    {
        public Table<NotedStage> Stages => Table<NotedStage>("stages");
    }

    /// <summary>The two versions sort their items differently.</summary>
    internal sealed record Item(string Name, int Count, int Price) : IComparable<Item>
    {
        public int CompareTo(Item? other) => Count.CompareTo(other?.Count);
    }

    internal sealed record NotedItem(string Name, int Count, int Price, string? Note = null) : IComparable<NotedItem>
    {
        public int CompareTo(NotedItem? other) => string.CompareOrdinal(Note, other?.Note);
    }

    internal sealed record Order<T>(
        List<List<T>> Boxes, T? Gift = default, T? Former = default, Dictionary<string, T>? ByName = null,
        SortedSet<T>? Sorted = null);

    [JsonDerivedType(typeof(Held), "held"), JsonDerivedType(typeof(Sold), "sold")]
    internal abstract record Stage;

    internal sealed record Held : Stage;

    internal sealed record Sold : Stage;

    [JsonDerivedType(typeof(NotedHeld), "held")]
    internal abstract record NotedStage(string? Note = null);

    internal sealed record NotedHeld : NotedStage;

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Order<Item>))]
    [JsonSerializable(typeof(Order<NotedItem>))]
    [JsonSerializable(typeof(Stage))]
    [JsonSerializable(typeof(NotedStage))]
    internal sealed partial class CopiesJson : JsonSerializerContext;
}
