using System.Text;
using System.Text.Json.Serialization;
using Synod.Contracts;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>Two versions of an application on the same rows, without a node.</summary>
public sealed partial class TypedVersionTests
{
    private readonly TestState<OldTheatre> _old = new();
    private readonly TestState<Theatre> _new;

    public TypedVersionTests()
    {
        _new = _old.StartBeside<Theatre>();
        _new.Run(s => s.Tickets["a"] = new("ann", Extras: [new("tea", 1, "hot"), new("ice", 1, "cold")], Price: 1));
        _new.Run(s => s.Tickets["b"] = new("bob", Price: 2));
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
    public void A_command_fails_if_a_copy_and_the_place_of_an_object_disagree()
    {
        Func<OldTheatre, object?>[] commands =
        [
            s => (s.Tickets["c"], s.Tickets["b"]) =
                (s.Tickets["b"] with { Seat = 1 }, s.Tickets["c"] with { Seat = 2 }),
            s => s.Tickets.Remove("b", out var moved) ? s.Tickets["c"] = moved with { Seat = 1 } : null,
            s => (s.Archive["x"], s.Tickets["b"]) = (s.Tickets["b"] with { Seat = 1 }, new("free")),
        ];
        _new.Run(s => s.Tickets["c"] = new("cy", Price: 3));

        Assert.All(commands, command => Assert.Throws<StateFormatException>(() => _old.Run(command)));

        _old.Run(s => s.Tickets.Remove("b", out var it) ? s.Tickets["c"] = new("di", Show: it.Holder) : null);
        Assert.Equal(3m, _new.State.Tickets["c"].Price);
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
    public void A_command_fails_if_an_unknown_property_could_be_lost_or_go_to_another_item()
    {
        Assert.Contains("$.Extras[1].Note", Assert.Throws<StateFormatException>(
            () => Change(static extras => extras[1] = new("pie", 1))).Message);
        Assert.Throws<StateFormatException>(() => _old.Run(s => s.Tickets["a"] = new("ann", Extras: [new("ice", 1)])));
        Assert.Equal(["hot", "cold"], Notes);
    }

    [Fact]
    public void A_changed_copy_beside_its_original_is_refused() => Assert.Contains(
        "$.Price",
        Assert.Throws<StateFormatException>(
            () => _old.Run(s => s.Archive["b"] = s.Tickets["b"] with { Seat = 7 })).Message);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_swap_of_rows_without_texts_is_refused_and_a_transfer_is_not(bool bothAreNew)
    {
        var old = new TestState<Sparse<Counted>>();
        var next = old.StartBeside<Sparse<Rated>>();
        next.Run(s => s.All["a"] = new(10, Rate: 1));
        _ = bothAreNew ? next.Run(s => s.All["b"] = new(20, Rate: 2)) : old.Run(s => s.All["b"] = new(20));

        Assert.Throws<StateFormatException>(() => old.Run(s => (s.All["a"], s.All["b"]) = (s.All["b"], s.All["a"])));

        old.Run(s => (s.All["a"], s.All["b"]) = (new(s.All["a"].Count - 3), new(s.All["b"].Count + 3)));
        Assert.Equal([new(7, 1), new(23, bothAreNew ? 2 : 0)], next.State.All.Values);
    }

    [Fact]
    public void Another_inner_object_gets_no_property_of_the_one_that_it_replaces()
    {
        var old = new TestState<Sparse<Parent<Named>>>();
        var next = old.StartBeside<Sparse<Parent<Titled>>>();
        next.Run(s => s.All["a"] = new(1, new("ann", "Dr")));

        Assert.Throws<StateFormatException>(() => old.Run(s => s.All["a"] = s.All["a"] with { Child = new("bob") }));
        Assert.Throws<StateFormatException>(() => old.Run(s => s.All["a"] = new(1, new("bob"))));
        old.Run(s => s.All["a"] = new(2, new("ann")));
        Assert.Equal(new(2, new("ann", "Dr")), next.State.All["a"]);
    }

    [Fact]
    public void The_check_of_two_versions_finds_a_renamed_table_and_a_renamed_inner_property()
    {
        Assert.Equal(
            ["one version has the table rows, and the other tickets; a renamed table would be empty"],
            StateShape.Of<Sparse<Named>>().ConflictsWith(StateShape.Of<CarelessTheatre>()));
        Assert.EndsWith("needs RowUpgrade.TwoWay", Assert.Single(
            StateShape.Of<Sparse<Parent<Called>>>().ConflictsWith(StateShape.Of<Sparse<Parent<Named>>>())));
        Assert.Contains("TwoWay", Assert.Throws<StateFormatException>(StateShape.Of<InnerRename>).Message);
    }

    [Fact]
    public void A_table_with_two_types_of_rows_is_healthy()
    {
        var machine = new Mixed();
        var builder = new TransactionBuilder(machine, machine.Rows, 1, 0);
        var add = Act.On<Mixed>(static s => s.Names.TryAdd("a", new("ann")) && s.Numbers.TryAdd("b", new(1, 2)));
        builder.TryAdd(new StoredCommand<Mixed>(machine.Json, add, null), out _);
        ((IStateMachine)machine).Apply(default, builder.Transaction.ToBytes(), wantOutcome: false);

        Assert.Equal(2, machine.Rows.Of("rows").Count);
        Assert.Null(new Synod.Typed.RowCheck().Run(machine, default));
    }

    [Fact]
    public void A_rename_without_an_upgrade_is_no_new_property() => Assert.Contains(
        "tickets[a]: It has $.Holder and lacks $.Guest",
        Assert.Throws<StateFormatException>(() => _old.StartBeside<CarelessTheatre>().State.Tickets["a"]).Message);

    [Fact]
    public void An_omitted_property_beside_an_unknown_one_is_no_rename_if_a_version_has_had_both()
    {
        var middle = new TestState<Sparse<Named>>();
        middle.StartBeside<Sparse<Titled>>().Run(s => s.All["a"] = new(null, "Dr"));
        Assert.Null(middle.State.All["a"].Name);
        Assert.Throws<StateFormatException>(() => middle.StartBeside<Sparse<Called>>().State.All["a"]);
    }

    [Fact]
    public void A_two_way_upgrade_is_written_only_when_all_members_have_it()
    {
        var renamed = _old.StartBeside<RenamedTheatre>();
        renamed.Run(s => s.Tickets["b"] = s.Tickets["b"] with { Guest = "ben" });
        Assert.Equal(("ben", 2m), (_new.State.Tickets["b"].Holder, _new.State.Tickets["b"].Price));

        renamed.StopOthers();
        renamed.Run(s => s.Tickets["c"] = new("ann"));

        Assert.Contains("Guest", Encoding.UTF8.GetString(renamed.Rows.Find(new("tickets", "c"))!.Json));
        Assert.Equal(["a", "c"], renamed.State.ByGuest.Find("ann").Keys);
        Assert.Throws<StateFormatException>(() => _old.State.Tickets["c"]);
        Assert.Single(renamed.Rows.TableOf("tickets").Indexes);
    }

    [Fact]
    public void A_member_that_has_said_nothing_keeps_the_old_format_also_in_an_empty_state()
    {
        var machine = new RenamedTheatre();
        Assert.Equal([true, false], new[] { new[] { "1" }, ["1", "2"] }.Select(members =>
        {
            var builder = new TransactionBuilder(machine, machine.Rows, 1, 0);
            builder.TryAdd(Upkeep.Register(new("1", members, members, static _ => false), 0), out _);
            return builder.Transaction.Writes.Exists(static write => write.Key.Table == RowKey.Formats);
        }));
    }

    [Fact]
    public void A_value_that_the_old_format_cannot_hold_is_refused_until_then()
    {
        var loud = _old.StartBeside<LoudTheatre>();
        Assert.Contains("downgrade", Assert.Throws<StateFormatException>(
            () => loud.Run(s => s.Tickets["c"] = new("McKay"))).Message);
        loud.StopOthers();
        loud.Run(s => s.Tickets["c"] = new("McKay"));
    }

    [Fact]
    public void An_index_answers_nothing_while_an_upgrade_reads_other_values_than_it_has()
    {
        var loud = _old.StartBeside<LoudTheatre>();
        Assert.Throws<StateFormatException>(() => loud.State.ByHolder.Find("ANN").Count);
        loud.StopOthers();
        Assert.Equal(["a"], loud.State.ByHolder.Find("ANN").Keys);
    }

    [Fact]
    public void An_older_index_answers_nothing_after_a_row_of_a_newer_format()
    {
        var newer = _old.StartBeside<OneWay>();
        newer.Run(s => s.Tickets["c"] = new("ann"));
        Assert.Throws<StateFormatException>(() => _new.State.ByHolder.Find("ann").Count);
    }

    [Fact]
    public void A_repeated_command_gets_its_answer_across_renames_in_both_directions()
    {
        var renamed = _old.StartBeside<RenamedTheatre>();
        _old.Execute(new Sell("c", "cy"), "first");
        renamed.Execute(new SellTicket("d", "di"), "second");

        Assert.Equal([new RenamedTicket("cy", "2")], renamed.Execute(new SellTicket("c", "cy"), "first"));
        Assert.Equal([new OldTicket("di", "3")], _old.Execute(new Sell("d", "di"), "second"));
        renamed.StopOthers();
        renamed.Execute(new SellTicket("e", "ed"), "third");
        Assert.Equal([new RenamedTicket("ed", "4")], renamed.Execute(new SellTicket("e", "ed"), "third"));
    }

    [Fact]
    public void A_request_id_of_another_command_has_its_own_exception()
    {
        var renamed = _old.StartBeside<RenamedTheatre>();
        _old.Execute(new Sell("c", "cy"), "id");
        Assert.Equal("id", Assert.Throws<RequestIdReusedException>(
            () => _old.Execute(new Sell("c", "di"), "id")).RequestId);
        Assert.Throws<RequestIdReusedException>(() => _old.Execute(new Give("c", "cy"), "id"));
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
        Assert.Equal(
            ["tickets: one version has $.Holder, and the other $.Guest; a rename needs RowUpgrade.Rename"],
            StateShape.Of<CarelessTheatre>().ConflictsWith(released));
        Assert.Contains("TwoWay", Assert.Single(StateShape.Of<OneWay>().ConflictsWith(released)));
        Assert.Equal(
            [
                "rows: $.Name is String in one version, and Int32 in the other",
                "rows: only one version has $.Age, and it has no default",
            ],
            StateShape.Of<Sparse<Numbered>>().ConflictsWith(StateShape.Of<Sparse<Named>>()));
        Assert.Throws<FormatException>(() => StateShape.Parse("[{}]"));
    }

    private void Change(Action<List<OldExtra>> change) => _old.Run(state =>
    {
        change(state.Tickets["a"].Extras!);
        return null;
    });

    internal sealed class OneWay() : TypedStateMachine(TheatreJson.Default)
    {
        public Table<RenamedTicket> Tickets => Table<RenamedTicket>("tickets", static row => row);
    }

    internal sealed class Sparse<T>() : TypedStateMachine(SparseJson.Default)
        where T : notnull
    {
        public Table<T> All => Table<T>("rows");
    }

    internal sealed class InnerRename() : TypedStateMachine(SparseJson.Default)
    {
        public Table<Parent<Called>> All =>
            Table<Parent<Called>>("rows", RowUpgrade.Rename("Child.Name", "Child.Call"));
    }

    internal sealed class Mixed() : TypedStateMachine(SparseJson.Default)
    {
        public Table<Named> Names => Table<Named>("rows");

        public Table<Numbered> Numbers => Table<Numbered>("rows");
    }

    internal sealed class Answering() : TypedStateMachine(SparseJson.Default)
    {
        public AnswerUpgrades Greetings => UpgradeAnswers<Called>("greetings", RowUpgrade.Rename("Name", "Call"));
    }

    internal sealed record Named(string? Name = null);

    internal sealed record Titled(string? Name = null, string? Title = null);

    internal sealed record Called(string? Call = null);

    internal sealed record Parent<T>(int Number, T Child);

    internal sealed record Numbered(int Name, int Age);

    internal record struct Counted(int Count);

    internal sealed record Rated(int Count, int Rate = 0);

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
    [JsonSerializable(typeof(Titled))]
    [JsonSerializable(typeof(Called))]
    [JsonSerializable(typeof(Numbered))]
    [JsonSerializable(typeof(Counted))]
    [JsonSerializable(typeof(Rated))]
    [JsonSerializable(typeof(Parent<Named>))]
    [JsonSerializable(typeof(Parent<Titled>))]
    [JsonSerializable(typeof(Parent<Called>))]
    [JsonSerializable(typeof(Greet))]
    [JsonSerializable(typeof(GreetAgain))]
    internal sealed partial class SparseJson : JsonSerializerContext;
}
