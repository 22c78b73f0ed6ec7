using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Typed;

namespace Synod.Embedding.Tests.Versions;

/// <summary>Edits of a class with amounts.</summary>
public sealed partial class BillingTests
{
    private const string ReleasedValues =
        """[{"Path":"$","Type":"object"},{"Path":"$.Net","Type":"Decimal","IsRequired":true},"""
        + """{"Path":"$.Gross","Type":"Decimal"}]""";

    private const string ReleasedShape = $$"""{"Name":"bills","Upgrades":[],"Values":{{ReleasedValues}}}""";

    private readonly TestState<Books<Bill>> _first = new();

    public BillingTests() => _first.Run(static s => s.Bills["a"] = new(100, 107));

    [JsonConverter(typeof(JsonStringEnumConverter<Stage>))]
    internal enum Stage { Open }

    [JsonConverter(typeof(JsonStringEnumConverter<MoreStages>))]
    internal enum MoreStages { Open, Disputed }

    [Fact]
    public void An_ignored_property_keeps_its_stored_value()
    {
        _first.StartBeside<Books<Ignoring>>().Run(static s => s.Bills["a"] = s.Bills["a"] with { Net = 101 });
        Assert.Equal(new(101, 107), _first.State.Bills["a"]);
    }

    [Fact]
    public void A_stored_property_does_not_become_a_calculated_one()
    {
        Assert.Equal(
            ["bills: $.Gross is stored in one version, and calculated in the other"],
            StateShape.Of<Books<Calculating>>().ConflictsWith(StateShape.Of<Books<Bill>>()));
        Refused("this version calculates", () => _first.StartBeside<Books<Calculating>>().State.Bills["a"]);
        Refused("$.Total has a stored value", () => _first.StartBeside<RenamingBooks>().State.Bills["a"]);
        Refused("its accessors", () => _first.StartBeside<Books<Discarding>>().State.Bills["a"]);
        Assert.Equal(119, _first.StartBeside<RemovingBooks>().State.Bills["a"].Gross);
    }

    [Fact]
    public void A_calculation_may_change()
    {
        var first = new TestState<Books<Calculating>>();
        first.Run(static s => s.Bills["a"] = new(100));
        Assert.Equal(120, first.StartBeside<Books<Raised>>().State.Bills["a"].Gross);
    }

    [Fact]
    public void A_kept_answer_is_not_calculated_again()
    {
        _first.Execute(new Get<Bill>(), "id");
        Refused("the answer", () => _first.StartBeside<Books<Calculating>>().Execute(new Get<Calculating>(), "id"));
    }

    [Fact]
    public void Rows_of_the_release_open_and_are_protected_after_the_first_start()
    {
        var released = Rows.Empty.With(new RowKey("bills", "a"), RowOf("""{"Net":100,"Gross":107}"""))
            .With(new RowKey(RowKey.Shapes, "bills/0/0"), RowOf(ReleasedShape));

        Assert.Equal(119, ReplicaOf<Calculating>(Registered<Calculating>(released)).Bills["a"].Gross);
        Refused("this version calculates", () => ReplicaOf<Calculating>(Registered<Bill>(released)).Bills["a"]);
    }

    [Fact]
    public void A_shape_of_the_release_has_no_conflict_with_its_unchanged_program()
    {
        var released = StateShape.Parse($"[{ReleasedShape}]");

        Assert.Empty(StateShape.Of<Books<Bill>>().ConflictsWith(released));
        Assert.Empty(StateShape.Of<Books<Calculating>>().ConflictsWith(released));
        Assert.Equal(
            Crc32C.Of(RowOf(ReleasedValues).Json), new Books<Bill>().Json.Shapes.OutlineChecksumOf(typeof(Bill)));
    }

    [Fact]
    public void A_property_that_reads_a_clock_is_named_with_its_remedy() => Refused(
        "$.Overdue when it is written as JSON and read. That property is calculated",
        () => new TestState<Books<Timed>>().Run(static s => s.Bills["a"] = new(1)));

    [Fact]
    public void A_rollback_after_an_indexed_rename_says_why_the_index_is_gone()
    {
        var old = new TestState<Theatre>();
        var renamed = old.StartBeside<RenamedTheatre>();
        renamed.StopOthers();
        renamed.Run(static s => s.Tickets["a"] = new("ann"));
        Refused("a rollback is no longer possible", () => old.State.ByHolder.Find("ann").Count);
    }

    [Fact]
    public void Rows_without_a_new_property_cost_little_more_than_new_ones()
    {
        Assert.InRange(CostOfOldRow(new WithDefault(100, 107)), 0, 3);
        Assert.InRange(CostOfOldRow(new WithInitializer(100, 107)), 0, CostOfOldRow(new Reordered(107, 100)) / 2);
    }

    [Fact]
    public void A_new_member_of_an_enum_fails_only_its_row_also_after_a_restart()
    {
        var old = new TestState<StagedBooks<Stage>>();
        old.Run(static s => s.Bills["a"] = new(Stage.Open));
        old.StartBeside<StagedBooks<MoreStages>>().Run(static s => s.Bills["b"] = new(MoreStages.Disputed));

        Refused("bills[b]", () => old.State.Bills["b"]);
        Assert.Equal(["a"], old.State.ByStage.Find(Stage.Open).Keys);
        Assert.False(new RowCheck().Run(ReplicaOf<Staged<Stage>>(old.Rows), default)!.IsFatal);
    }

    [Fact]
    public void A_version_that_removes_a_used_member_of_an_enum_must_not_serve()
    {
        var old = new TestState<StagedBooks<MoreStages>>();
        old.Run(static s => s.Bills["b"] = new(MoreStages.Disputed));
        old.StartBeside<StagedBooks<Stage>>().Run(static s => s.Bills["a"] = new(Stage.Open));

        Assert.True(new RowCheck().Run(ReplicaOf<Staged<Stage>>(old.Rows), default)!.IsFatal);
    }

    private static Row RowOf(string json) => new(Encoding.UTF8.GetBytes(json), 0);

    private static void Refused(string reason, Func<object?> use) =>
        Assert.Contains(reason, Assert.Throws<StateFormatException>(use).Message);

    private static Rows Registered<T>(Rows rows)
        where T : notnull
    {
        var builder = new TransactionBuilder(new Books<T>(), rows, 1, 0);
        builder.TryAdd(Upkeep.Register(new("1", ["1"], ["1"], static _ => false), 0), out _);
        return builder.Transaction.Writes.Aggregate(rows, static (all, write) => all.With(write.Key, write.Row));
    }

    private static Books<T> ReplicaOf<T>(Rows rows)
        where T : notnull
    {
        var machine = new Books<T>();
        foreach (var writes in rows.All().GroupBy(static each => each.Row.Stamp).OrderBy(static each => each.Key))
        {
            var transaction = new Transaction(1, 0);
            transaction.Writes.AddRange(writes.Select(static each => (each.Key, (Row?)each.Row)));
            ((IStateMachine)machine).Apply(default, transaction.ToBytes(), wantOutcome: false);
        }
        return (Books<T>)machine.ViewOf(machine.Rows);
    }

    /// <summary>The memory that a read allocates, as a multiple of that for a row of the present type.</summary>
    private double CostOfOldRow<T>(T expected)
        where T : notnull
    {
        var next = _first.StartBeside<Books<T>>();
        next.Run(s => s.Bills["b"] = expected);
        var bills = next.State.Bills;
        return BytesOf("a") / BytesOf("b");

        double BytesOf(string key)
        {
            Assert.Equal(expected, bills[key]);
            var before = GC.GetAllocatedBytesForCurrentThread();
            _ = bills[key];
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    internal class Books<T>() : TypedStateMachine(BillingJson.Default)
        where T : notnull
    {
        public Table<T> Bills => Table<T>("bills");
    }

    internal sealed class StagedBooks<T> : Books<Staged<T>>
    {
        public TableIndex<Staged<T>> ByStage => Bills.Index(nameof(Stage));
    }

    internal sealed class RenamingBooks() : TypedStateMachine(BillingJson.Default)
    {
        public Table<Totalling> Bills => Table<Totalling>("bills", RowUpgrade.Rename("Gross", "Total"));
    }

    internal sealed class RemovingBooks() : TypedStateMachine(BillingJson.Default)
    {
        public Table<Calculating> Bills =>
            Table<Calculating>("bills", static bill => new JsonObject { ["Net"] = (decimal)bill["Net"]! });
    }

    internal sealed record Get<T> : ICommand<Books<T>, T>
        where T : notnull
    {
        public T Apply(Books<T> state) => state.Bills["a"];
    }

    internal sealed record Bill(decimal Net, decimal Gross = 0);

    internal sealed record Ignoring(decimal Net, [property: JsonIgnore] decimal Gross = 0);

    internal sealed record Staged<T>(T Stage);

    internal sealed record WithDefault(decimal Net, decimal Gross, string Currency = "EUR");

    internal sealed record WithInitializer(decimal Net, decimal Gross)
    {
        public string Currency { get; init; } = "EUR";
    }

    /// <summary>Its old rows need the full comparison.</summary>
    internal sealed record Reordered(decimal Gross, decimal Net, string Currency = "EUR");

    internal sealed record Calculating(decimal Net)
    {
        public decimal Gross => Net * 1.19m;
    }

    internal sealed record Raised(decimal Net)
    {
        public decimal Gross => Net * 1.2m;
    }

    internal sealed record Totalling(decimal Net)
    {
        public decimal Total => Net * 1.19m;
    }

    internal sealed record Discarding(decimal Net)
    {
        public decimal Gross { get => Net * 1.19m; set => _ = value; }
    }

    internal sealed record Timed(long Due)
    {
        private static long s_clock;

        public long Overdue => ++s_clock - Due;
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Bill))]
    [JsonSerializable(typeof(Ignoring))]
    [JsonSerializable(typeof(WithDefault))]
    [JsonSerializable(typeof(WithInitializer))]
    [JsonSerializable(typeof(Calculating))]
    [JsonSerializable(typeof(Reordered))]
    [JsonSerializable(typeof(Raised))]
    [JsonSerializable(typeof(Totalling))]
    [JsonSerializable(typeof(Discarding))]
    [JsonSerializable(typeof(Timed))]
    [JsonSerializable(typeof(Get<Bill>))]
    [JsonSerializable(typeof(Get<Calculating>))]
    [JsonSerializable(typeof(Staged<Stage>))]
    [JsonSerializable(typeof(Staged<MoreStages>))]
    internal sealed partial class BillingJson : JsonSerializerContext;
}
