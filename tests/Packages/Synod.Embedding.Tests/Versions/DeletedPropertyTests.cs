using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests.Versions;

/// <summary>A state without the contract loses a property, with and without <see cref="RowUpgrade.Remove"/>.</summary>
public sealed partial class DeletedPropertyTests
{
    private readonly TestState<Book<WithFax>> _first = new();

    [Fact]
    public void A_deleted_null_or_calculation_blocks_no_command()
    {
        var second = Beside<Book<Plain>>(fax: null);
        Assert.Throws<StateFormatException>(() => second.Run(Replace));

        second.StopOthers();
        second.Run(static s => s.Cards["copy"] = s.Cards["a"] with { Home = s.Cards["a"].Home with { } });
        second.Run(Replace);

        Assert.Equal(["Chur", "Bern"], second.State.Cards.Values.Select(static card => card.Home.City));
    }

    [Fact]
    public void A_null_that_differs_from_its_default_survives_a_rollback()
    {
        var newer = new TestState<Book<WithNote>>();
        newer.Run(static s => s.Cards["a"] = new("ann", new("Bern", null)));
        var older = newer.StartBeside<Book<Plain>>();
        older.StopOthers();

        older.Run(static s => s.Cards["a"] = s.Cards["a"] with { Name = "bob" });

        Assert.Null(older.StartBeside<Book<WithNote>>().State.Cards["a"].Home.Note);
    }

    [Fact]
    public void The_error_for_a_deleted_value_names_the_upgrade_that_ends_it()
    {
        var second = Beside<Book<Plain>>("12");
        second.StopOthers();
        var error = Assert.Throws<StateFormatException>(() => second.Run(Replace));
        Assert.Contains("RowUpgrade.Remove(\"Home.Fax\")", error.Message, StringComparison.Ordinal);

        var third = second.StartBeside<Removing<Plain>>();
        third.StopOthers();
        third.Run(static s => s.Cards["a"] = s.Cards["a"] with { Home = new("Chur") });

        Assert.Equal("Chur", third.State.Cards["a"].Home.City);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("12")]
    public void A_deletion_and_an_addition_in_two_releases_are_no_rename(string? fax)
    {
        var second = Beside<Book<Plain>>(fax);
        second.StopOthers();

        Assert.Equal(new("Bern"), second.StartBeside<Book<WithNote>>().State.Cards["a"].Home);
    }

    [Fact]
    public void Old_instances_keep_a_removed_value_until_all_members_have_the_removal()
    {
        var second = Beside<Removing<WithNote>>("12");
        second.Run(static s => s.Cards["a"] = s.Cards["a"] with { Name = "bob" });
        second.Run(static s => s.Cards["b"] = new("cy", new("Chur")));
        Assert.Equal(["12", "none"], _first.State.Cards.Values.Select(static card => card.Home.Fax));
        Assert.Equal(["a"], second.State.ByName.Find("bob").Keys);

        second.StopOthers();
        second.Run(static s => s.Cards["a"] = s.Cards["a"] with { Name = "dan" });

        Assert.Equal(-1, second.Rows.Find(new("cards", "a"))!.Json.AsSpan().IndexOf("Fax"u8));
        Assert.Equal(["b", "a"], second.State.ByName.Range(null, null).Keys);
    }

    [Fact]
    public void A_calculation_can_take_the_name_of_a_removed_property_in_rows_and_answers()
    {
        var second = Beside<Removing<Calculating>>("12");
        _first.Execute(new Get<WithFax>(), "old");
        second.Execute(new Get<Calculating>(), "new");
        second.Run(static s => s.Cards["a"] = s.Cards["a"] with { Name = "bob" });

        Assert.Equal("12", _first.State.Cards["a"].Home.Fax);
        Assert.Equal("ann", _first.Execute(new Get<WithFax>(), "new").Name);
        Assert.Equal(new("ann", new("Bern")), second.Execute(new Get<Calculating>(), "old"));
    }

    [Fact]
    public void The_shapes_are_compared_across_a_removal()
    {
        var released = StateShape.Parse(StateShape.Of<Book<WithFax>>().ToString());

        Assert.Empty(StateShape.Of<Removing<Plain>>().ConflictsWith(released));
        Assert.Contains(
            "next deployment", Assert.Single(StateShape.Of<Removing<WithFax>>().ConflictsWith(released)),
            StringComparison.Ordinal);
        Assert.Contains(
            "standIn", Assert.Single(StateShape.Of<WithoutCity>().ConflictsWith(released)), StringComparison.Ordinal);
    }

    private static object Replace(Book<Plain> state) =>
        state.Cards["a"] = state.Cards["a"] with { Home = new("Chur") };

    private TestState<T> Beside<T>(string? fax)
        where T : TypedStateMachine, new()
    {
        _first.Run(s => s.Cards["a"] = new("ann", new("Bern", fax)));
        return _first.StartBeside<T>();
    }

    private class Book<T>() : TypedStateMachine(BookJson.Default)
    {
        public virtual Table<Card<T>> Cards => Table<Card<T>>("cards");

        public TableIndex<Card<T>> ByName => Cards.Index("Name");
    }

    private sealed class Removing<T> : Book<T>
    {
        public override Table<Card<T>> Cards => Table<Card<T>>("cards", RowUpgrade.Remove("Home.Fax", "none"));
    }

    private sealed class WithoutCity : Book<OnlyFax>
    {
        public override Table<Card<OnlyFax>> Cards => Table<Card<OnlyFax>>("cards", RowUpgrade.Remove("Home.City"));
    }

    private sealed record Get<T> : ICommand<Book<T>, Card<T>>
    {
        public Card<T> Apply(Book<T> state) => state.Cards["a"];
    }

    private sealed record Card<T>(string Name, T Home);

    private sealed record WithFax(string City, string? Fax)
    {
        public bool IsCapital => City == "Bern";
    }

    private sealed record Plain(string City);

    private sealed record OnlyFax(string? Fax);

    private sealed record WithNote(string City, string? Note = "new")
    {
        public bool IsCapital => City == "Bern";
    }

    private sealed record Calculating(string City)
    {
        public string Fax => $"the office in {City}";
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Get<WithFax>))]
    [JsonSerializable(typeof(Get<Calculating>))]
    [JsonSerializable(typeof(Card<WithFax>))]
    [JsonSerializable(typeof(Card<Plain>))]
    [JsonSerializable(typeof(Card<OnlyFax>))]
    [JsonSerializable(typeof(Card<WithNote>))]
    [JsonSerializable(typeof(Card<Calculating>))]
    private sealed partial class BookJson : JsonSerializerContext;
}
