using System.Text;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>Two versions of an application on the same rows, without a node.</summary>
public sealed partial class TypedVersionTests
{
    private readonly TestState<OldTheatre> _old = new();
    private readonly TestState<Theatre> _new;

    /// <summary>Another cluster, in which only the first version has run.</summary>
    private readonly TestState<OldTheatre> _first = new();

    public TypedVersionTests()
    {
        _new = _old.StartBeside<Theatre>();
        _new.Run(s => s.Tickets["a"] = new("ann", Extras: [new("tea", 1, "hot"), new("ice", 1, "cold")], Price: 1));
        _new.Run(s => s.Tickets["b"] = new("bob", Price: 2));
        _first.Run(s => (s.Tickets["a"], s.Tickets["b"]) = (new("ann"), new("bob")));
    }

    private IEnumerable<string?> Notes => _new.State.Tickets["a"].Extras!.Select(static extra => extra.Note);

    [Fact]
    public void An_older_version_reads_a_row_with_new_properties_and_keeps_them()
    {
        Assert.Equal(["ann", "bob"], _old.State.Tickets.Values.Select(static ticket => ticket.Holder));
        _old.Run(s => s.Tickets["a"] = s.Tickets["a"] with { Holder = "amy" });
        _old.Run(s => s.Tickets["b"] = new("ben")); // Without a read.
        Assert.Equal([("amy", 1m), ("ben", 2m)], _new.State.Tickets.Values.Select(static t => (t.Holder, t.Price)));
        Assert.Equal(["hot", "cold"], Notes);
    }

    [Fact]
    public void Unknown_properties_follow_their_object()
    {
        _old.Run(s => (s.Tickets["a"], s.Tickets["b"]) = (s.Tickets["b"], s.Tickets["a"]));
        Assert.Equal([2m, 1m], _new.State.Tickets.Values.Select(static ticket => ticket.Price));
        _old.Run(s => s.Tickets.Remove("a", out var moved) && s.Archive.TryAdd("x", moved));
        _old.Run(s => s.Tickets.Remove("b", out var moved) && s.Archive.TryAdd("y", moved with { Seat = 7 }));
        Assert.Equal([2m, 1m], _new.State.Archive.Values.Select(static ticket => ticket.Price));
    }

    [Fact]
    public void Items_of_a_list_keep_their_own_unknown_properties()
    {
        Change(static extras => extras.Reverse());
        Assert.Equal(["cold", "hot"], Notes);
        Change(static extras => extras.Insert(0, new("pie", 1)));
        Assert.Equal([null, "cold", "hot"], Notes);
        Change(static extras => (extras[1], extras[2]) = (extras[2] with { Count = 2 }, extras[1] with { Count = 3 }));
        Assert.Equal([null, "hot", "cold"], Notes);
        Change(static extras => extras.RemoveAt(1));
        Assert.Equal([null, "cold"], Notes);
    }

    [Fact]
    public void The_check_of_two_versions_finds_a_renamed_table() => Assert.Equal(
        ["one version has the table rows, and the other tickets; a renamed table would be empty"],
        StateShape.Of<Sparse<Named>>().ConflictsWith(StateShape.Of<CarelessTheatre>()));

    [Fact]
    public void A_rename_without_an_upgrade_is_no_new_property() => Assert.Contains(
        "tickets: Holder is recorded",
        Assert.Throws<StateFormatException>(_first.StartBeside<CarelessTheatre>).Message);

    [Fact]
    public void A_two_way_upgrade_is_written_only_when_all_members_have_it()
    {
        var renamed = _first.StartBeside<RenamedTheatre>();
        renamed.Run(s => s.Tickets["b"] = s.Tickets["b"] with { Guest = "ben" });
        Assert.Equal("ben", _first.State.Tickets["b"].Holder);

        renamed.StopOthers();
        renamed.Run(s => s.Tickets["c"] = new("ann"));

        Assert.Contains("Guest", Encoding.UTF8.GetString(renamed.Rows.Find(new("tickets", "c"))!.Json));
        Assert.Equal(["a", "c"], renamed.State.ByGuest.Find("ann").Keys);
        Assert.Throws<StateFormatException>(() => _first.State.Tickets["c"]);
        Assert.Single(renamed.Rows.TableOf("tickets").Indexes);
    }

    [Fact]
    public void An_index_on_a_converted_value_waits_for_all_members()
    {
        var refusal = Assert.Throws<StateFormatException>(_first.StartBeside<LoudTheatre>);

        Assert.Contains("Add that index in the next deployment", refusal.Message);
    }

    [Fact]
    public void A_value_that_the_old_format_cannot_hold_is_refused_until_then()
    {
        var loud = new TestState<OldTheatre>().StartBeside<LoudTheatre>();

        Assert.Contains("downgrade", Assert.Throws<StateFormatException>(
            () => loud.Run(s => s.Tickets["c"] = new("McKay"))).Message);
        loud.StopOthers();
        loud.Run(s => s.Tickets["c"] = new("McKay"));
    }

    [Fact]
    public void An_index_answers_nothing_while_an_upgrade_reads_other_values_than_it_has()
    {
        var old = new TestState<OldTheatre>();
        var loud = old.StartBeside<LoudTheatre>();
        old.Run(s => s.Tickets["a"] = new("ann"));

        Assert.Throws<StateFormatException>(() => loud.State.ByHolder.Find("ANN").Count);
        loud.StopOthers();
        Assert.Equal(["a"], loud.State.ByHolder.Find("ANN").Keys);
    }

    [Fact]
    public void A_repeated_command_gets_its_answer_across_renames_in_both_directions()
    {
        var renamed = _first.StartBeside<RenamedTheatre>();
        _first.Execute(new Sell("c", "cy"), "first");
        renamed.Execute(new SellTicket("d", "di"), "second");

        Assert.Equal([new RenamedTicket("cy", "2")], renamed.Execute(new SellTicket("c", "cy"), "first"));
        Assert.Equal([new OldTicket("di", "3")], _first.Execute(new Sell("d", "di"), "second"));
        renamed.StopOthers();
        renamed.Execute(new SellTicket("e", "ed"), "third");
        Assert.Equal([new RenamedTicket("ed", "4")], renamed.Execute(new SellTicket("e", "ed"), "third"));
    }

    [Fact]
    public void A_request_id_of_another_command_has_its_own_exception()
    {
        var renamed = _first.StartBeside<RenamedTheatre>();
        _first.Execute(new Sell("c", "cy"), "id");
        Assert.Equal("id", Assert.Throws<RequestIdReusedException>(
            () => _first.Execute(new Sell("c", "di"), "id")).RequestId);
        Assert.Throws<RequestIdReusedException>(() => _first.Execute(new Give("c", "cy"), "id"));
        Assert.Throws<RequestIdReusedException>(() => renamed.Execute(new SellTicket("c", "di"), "id"));
        Assert.Throws<RequestIdReusedException>(() => renamed.Execute(new SellTicket("d", "cy"), "id"));
    }

    [Fact]
    public void An_answer_of_no_table_has_upgrades_of_its_own()
    {
        var first = new TestState<Sparse<Named>>();
        first.Execute(new Greet(), "id");
        Assert.Equal("ann", first.StartBeside<Answering>().Execute(new GreetAgain(), "id").Call);
    }

    [Fact]
    public void One_line_checks_that_two_versions_can_run_side_by_side()
    {
        var released = StateShape.Parse(StateShape.Of<OldTheatre>().ToString());

        Assert.Empty(StateShape.Of<Theatre>().ConflictsWith(released));
        Assert.Empty(StateShape.Of<RenamedTheatre>().ConflictsWith(released));
        Assert.Matches("Holder is recorded", Assert.Single(StateShape.Of<CarelessTheatre>().ConflictsWith(released)));
        Assert.Contains("TwoWay", Assert.Single(StateShape.Of<OneWay>().ConflictsWith(released)));
        Assert.Collection(
            StateShape.Of<Sparse<Numbered>>().ConflictsWith(StateShape.Of<Sparse<Named>>()),
            static changed => Assert.StartsWith("rows: Name was String, and is Int32 now", changed),
            static added => Assert.StartsWith("rows: Age is new and has no default", added));
        Assert.Throws<FormatException>(() => StateShape.Parse("[{}]"));
    }

    private void Change(Action<List<OldExtra>> change) => _old.Run(state =>
    {
        change(state.Tickets["a"].Extras!);
        return null;
    });

    internal sealed class OneWay() : ContractState(TheatreJson.Default)
    {
        public Table<RenamedTicket> Tickets => Table<RenamedTicket>("tickets", static row => row);
    }

    internal sealed class Sparse<T>() : ContractState(SparseJson.Default)
        where T : notnull
    {
        public Table<T> All => Table<T>("rows");
    }

    internal sealed class Answering() : ContractState(SparseJson.Default)
    {
        public AnswerUpgrades Greetings => UpgradeAnswers<Called>("greetings", RowUpgrade.Rename("Name", "Call"));
    }

    internal sealed record Named(string? Name = null) : OpenRecord;

    internal sealed record Called(string? Call = null) : OpenRecord;

    internal sealed record Numbered(int Name, int Age) : OpenRecord;

    internal sealed record Greet : ICommand<Sparse<Named>, Named>
    {
        public Named Apply(Sparse<Named> state) => new("ann");
    }

    internal sealed record GreetAgain : ICommand<Answering, Called>
    {
        public Called Apply(Answering state) => new("a second time");
    }

    [JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Named))]
    [JsonSerializable(typeof(Called))]
    [JsonSerializable(typeof(Numbered))]
    [JsonSerializable(typeof(Greet))]
    [JsonSerializable(typeof(GreetAgain))]
    internal sealed partial class SparseJson : JsonSerializerContext;
}
