using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Tests.Typed.Histories;
using Synod.Contracts.Typed;

namespace Synod.Contracts.Tests.Typed;

public sealed partial class ClockDefaultTests
{
    private const int LargeCount = 12;

    private static int s_season;

    [Fact]
    public void A_command_may_change_as_many_old_rows_as_fit_into_a_transaction()
    {
        var old = new TestState<Notes<Note>>();
        List<string> keys = ["a", "b", "c"];
        Step.Run(old, state => keys.ForEach(key => state.All[key] = new(new('x', 100_000))));
        var next = old.StartBeside<Notes<DatedNote>>();

        Step.Run(next, state => keys.ForEach(key => state.All[key].Year = 1999));

        Assert.Equal([1999, 1999, 1999], next.State.All.Values.Select(static note => note.Year));
    }

    [Fact]
    public void An_assigned_default_is_stored_however_much_the_command_reads()
    {
        var next = LargeNotes().StartBeside<Notes<SeasonalNote>>();
        s_season = 1;

        Step.Run(next, static state =>
        {
            state.All.Values.ToList()[^1].Season = 1;
            state.Runs.Value++;
        });
        s_season = 2;

        Assert.Equal(1, next.State.All.Values.Last().Season);
        Assert.Equal(1, next.State.Runs.Value);
    }

    [Fact]
    public void A_command_may_read_any_amount_of_rows_with_a_default_from_the_clock()
    {
        var next = LargeNotes().StartBeside<Notes<DatedNote>>();

        Step.Run(next, static state => state.Runs.Value += state.All.Values.Count(static note => note.Year > 0));

        Assert.Equal(LargeCount, next.State.Runs.Value);
    }

    [Fact]
    public void A_command_does_not_wait_for_defaults_that_a_downgrade_drops()
    {
        var next = LargeNotes().StartBeside<DroppingNotes>();
        var count = 0;

        Step.Run(next, state => count = state.All.Values.Count(static note => note.Year > 0));

        Assert.Equal(LargeCount, count);
    }

    [Fact]
    public void An_assigned_default_is_stored_although_a_downgrade_drops_another()
    {
        var next = LargeNotes().StartBeside<HalfDroppingNotes>();
        s_season = 1;

        Step.Run(next, static state => state.All.Values.ToList()[^1].Season = 1);
        s_season = 2;

        Assert.Equal(1, next.State.All.Values.Last().Season);
    }

    [Fact]
    public void An_assigned_default_that_a_downgrade_drops_stays_through_the_writes_of_the_older_version()
    {
        var old = new TestState<Notes<Note>>();
        Step.Run(old, static state => state.All["a"] = new("first"));
        var next = old.StartBeside<DroppedSeasons>();
        s_season = 1;

        Step.Run(next, static state => state.All["a"].Season = 1);
        Step.Run(old, static state => state.All["a"] = state.All["a"] with { Text = "second" });
        s_season = 2;

        Assert.Equal(new SeasonalNote("second") { Season = 1 }, next.State.All["a"]);
    }

    [Fact]
    public void A_default_that_the_older_format_cannot_keep_is_refused_until_the_deployment_ends()
    {
        var old = new TestState<Notes<Note>>();
        Step.Run(old, static state => state.All["a"] = new("first"));
        var next = old.StartBeside<RebuiltSeasons>();
        s_season = 1;

        var refusal = Assert.Throws<StateFormatException>(Assign);
        next.StopOthers();
        Assign();
        s_season = 2;

        Assert.Contains("would lose Season", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, next.State.All["a"].Season);

        void Assign() => Step.Run(next, static state => state.All["a"].Season = 1);
    }

    [Theory]
    [InlineData(10, 0)]
    [InlineData(100_000, 0)]
    [InlineData(100_000, 1)]
    public void A_full_state_runs_a_command_that_reads_or_removes_old_rows(int length, int removed)
    {
        var replica = ReplicaWithNotes(length);
        s_season = 1;

        var attempts = RunWhileFull(replica, notes =>
        {
            notes.Values.ToList()[^1].Season = 1;
            notes.Keys.Take(removed).ToList().ForEach(key => notes.Remove(key));
        });
        s_season = 2;

        Assert.Null(attempts[^1].Error);
        var notes = ((Notes<SeasonalNote>)new Notes<SeasonalNote>().ViewOf(replica.Rows)).All.Values;
        Assert.Equal(Enumerable.Repeat(1, LargeCount - removed), notes.Select(static note => note.Season));
    }

    [Fact]
    public void A_removed_row_needs_no_default()
    {
        var attempts = RunWhileFull(
            ReplicaWithNotes(100_000), static notes => notes.ToList().ForEach(each => notes.Remove(each.Key)));

        Assert.Null(Assert.Single(attempts).Error);
    }

    [Fact]
    public void A_full_state_refuses_a_command_that_reads_old_rows_and_adds_one()
    {
        var attempts = RunWhileFull(ReplicaWithNotes(10), static notes => notes["copy"] = new(notes["0"].Text));

        Assert.IsType<StateFullException>(attempts[^1].Error);
    }

    [Fact]
    public void Storing_defaults_keeps_the_order_of_commands_and_the_writes_of_other_members()
    {
        var replica = new Replica(members: 2);
        var old = new Notes<Note>();
        var next = new Notes<DatedNote>();
        var key = new RowKey("notes", "a");
        var format = next.Schema.Formats.Single(each => each.Table == key.Table);
        var read = new Upkeep.Step("read", work => work.TryGet<object>(key, format, out _));
        Write(new('x', 500_000));
        var builder = new TransactionBuilder(next, replica.Rows, writer: 1, conflicts: 0);

        Assert.True(builder.TryAdd(read, out var first));
        Assert.False(builder.TryAdd(read, out _));
        var (completion, _) = replica.Prepare(next, first.Next!);
        Write("new");

        Assert.False(replica.TryCommit(completion));
        Assert.Same(read, replica.Execute(next, first.Next!).Next);
        Assert.Equal("new", ((Notes<Note>)old.ViewOf(replica.Rows)).All["a"].Text);

        void Write(string text) =>
            replica.Execute(old, new Upkeep.Step("write", work => ((Notes<Note>)old.With(work)).All["a"] = new(text)));
    }

    private static TestState<Notes<Note>> LargeNotes()
    {
        var old = new TestState<Notes<Note>>();
        foreach (var number in Enumerable.Range(0, LargeCount))
        {
            Step.Run(old, state => state.All[$"{number}"] = new(new('x', 100_000)));
        }
        return old;
    }

    private static Replica ReplicaWithNotes(int length)
    {
        var replica = new Replica(members: 1);
        var old = new Notes<Note>();
        foreach (var number in Enumerable.Range(0, LargeCount))
        {
            replica.Execute(old, new Upkeep.Step(
                "write", work => ((Notes<Note>)old.With(work)).All[$"{number}"] = new(new('x', length))));
        }
        return replica;
    }

    private static List<Attempt> RunWhileFull(Replica replica, Action<Table<SeasonalNote>> command)
    {
        var version = new Notes<SeasonalNote>();
        List<Attempt> attempts = [];
        IWork? next = new Upkeep.Step("command", work => command(((Notes<SeasonalNote>)version.With(work)).All));
        while (next is not null)
        {
            var builder = new TransactionBuilder(version, replica.Rows, writer: 1, conflicts: 0, new(BytesMax: 1));
            Assert.True(builder.TryAdd(next, out var attempt));
            Assert.True(replica.TryCommit(builder.Transaction));
            attempts.Add(attempt);
            next = attempt.Next;
        }
        return attempts;
    }

    private static JsonObject OnlyText(JsonNode row) => new() { ["Text"] = (string?)row["Text"] };

    private sealed class HalfDroppingNotes() : TypedStateMachine(NoteJson.Default)
    {
        public Table<DatedSeasonalNote> All => Table<DatedSeasonalNote>("notes", RowUpgrade.TwoWay(
            static row => row,
            static row => new JsonObject { ["Text"] = (string?)row["Text"], ["Season"] = (int)row["Season"]! }));
    }

    private sealed class DroppedSeasons() : TypedStateMachine(NoteJson.Default)
    {
        public Table<SeasonalNote> All => Table<SeasonalNote>("notes", RowUpgrade.TwoWay(static row => row, OnlyText));
    }

    private sealed class RebuiltSeasons() : TypedStateMachine(NoteJson.Default)
    {
        public Table<SeasonalNote> All => Table<SeasonalNote>("notes", RowUpgrade.TwoWay(OnlyText, OnlyText));
    }

    private sealed class DroppingNotes() : TypedStateMachine(NoteJson.Default)
    {
        public Table<DatedNote> All => Table<DatedNote>("notes", RowUpgrade.TwoWay(
            static row => row, static row => new JsonObject { ["Text"] = (string?)row["Text"] }));
    }

    private sealed class Notes<T>() : TypedStateMachine(NoteJson.Default)
        where T : notnull
    {
        public Table<T> All => Table<T>("notes");

        public Cell<int> Runs => Cell("runs", 0);
    }

    private sealed record Note(string Text);

    private sealed record DatedNote(string Text)
    {
        public int Year { get; set; } = DateTime.UtcNow.Year;
    }

    private sealed record SeasonalNote(string Text)
    {
        public int Season { get; set; } = s_season;
    }

    private sealed record DatedSeasonalNote(string Text)
    {
        public int Year { get; set; } = DateTime.UtcNow.Year;

        public int Season { get; set; } = s_season;
    }

    [JsonSerializable(typeof(SeasonalNote)), JsonSerializable(typeof(DatedSeasonalNote))]
    [JsonSerializable(typeof(Step)), JsonSerializable(typeof(Note)), JsonSerializable(typeof(DatedNote))]
    private sealed partial class NoteJson : JsonSerializerContext;
}
