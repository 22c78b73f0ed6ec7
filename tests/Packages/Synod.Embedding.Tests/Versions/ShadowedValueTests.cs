using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts;
using Synod.Contracts.Typed;
using static Synod.Embedding.Tests.Versions.BillingTests;

namespace Synod.Embedding.Tests.Versions;

/// <summary>A version that calculates a property meets rows that do not say whether it was stored.</summary>
public sealed partial class ShadowedValueTests
{
    private const string Stored = """{"Net":100,"Gross":107}""";

    private readonly UntypedState _replica = new();

    [Theory]
    [InlineData(Stored, 107, true)]
    [InlineData(Stored, 107, false)]
    [InlineData("""{"Net":100}""", 0, true)]
    public void An_edit_that_ships_with_the_update_of_Synod_loses_no_amount(string row, int gross, bool hasShape)
    {
        if (hasShape)
        {
            Put(RowKey.Shapes, "bills/0/0", ReleasedShape);
        }
        Put("bills", "a", row);

        Run<Books<Calculating>>(static s => s.Bills["a"] = s.Bills["a"] with { Net = 101 });
        Run<Books<Calculating>>(static s => s.Bills["a"] = new(102));
        Run<Books<Calculating>>(static s => s.Bills.Remove("a", out var bill) && s.Bills.TryAdd("b", bill));
        Run<Books<Calculating>>(static s => (s.Bills["c"] = s.Bills["b"], s.Bills["d"] = new(200)));
        Run<Books<Calculating>>(static s => s.Bills["d"] = new(300));

        Assert.Equal([new(102, gross), new(102, gross), new(300, 357)], View<Books<Bill>>().Bills.Values);
    }

    [Fact]
    public void A_row_that_the_release_writes_during_the_deployment_keeps_its_amount()
    {
        Run<Books<Calculating>>(static s => s.Bills["b"] = new(1));
        Put(RowKey.Shapes, "bills/0/0", ReleasedShape);
        Put("bills", "a", Stored);

        Run<Books<Calculating>>(static s => s.Bills["a"] = s.Bills["a"] with { Net = 101 });

        Assert.Equal(new(101, 107), View<Books<Bill>>().Bills["a"]);
    }

    [Fact]
    public void A_new_value_repairs_a_refused_row()
    {
        Put(RowKey.Shapes, "bills/0/0", ReleasedShape);
        Run<Books<Bill>>(static s => s.Bills["a"] = new(100, 107));

        Run<Books<Calculating>>(static s => s.Bills["a"] = new(200));

        Assert.Equal(238, View<Books<Calculating>>().Bills["a"].Gross);
    }

    [Fact]
    public void An_upgrade_gives_up_the_amount()
    {
        Put("bills", "a", Stored);
        Run<RemovingBooks>(static s => s.Bills["a"] = new(200));
        Assert.Equal(238, (decimal)JsonOf("a")["Gross"]!);
    }

    [Fact]
    public void An_item_keeps_its_amount_when_it_moves_and_changes()
    {
        Put("bills", "a", """[{"Id":1,"Net":10,"Gross":1},{"Id":2,"Net":20,"Gross":2},{"Id":3,"Net":30,"Gross":3}]""");

        Run<Orders>(static s => s.Bills["a"] = [s.Bills["a"][1] with { Net = 21 }, s.Bills["a"][2], new(4, 40)]);

        Assert.Equal([2, 3, 80], JsonOf("a").AsArray().Select(static line => (int)line!["Gross"]!));
    }

    [Fact]
    public void Items_that_differ_only_in_their_amounts_are_not_confused()
    {
        Put("bills", "a", """[{"Id":1,"Net":10,"Gross":1},{"Id":1,"Net":10,"Gross":2}]""");

        var refusal = Assert.Throws<StateFormatException>(
            () => Run<Orders>(static s => s.Bills["a"] = s.Bills["a"][1..]));

        Assert.Contains("Give the property a setter", refusal.Message);
    }

    [Fact]
    public void Two_first_writers_do_not_date_their_shape_after_a_row()
    {
        Run<Books<Calculating>>(static s => s.Bills["old"] = new(1));
        var late = Prepare<Books<Bill>>(static s => s.Bills["b"] = new(1, 1));
        Run<Books<Bill>>(static s => s.Bills["a"] = new(100, 107));

        Apply(late);

        Assert.Throws<StateFormatException>(() => View<Books<Calculating>>().Bills["a"]);
    }

    private JsonNode JsonOf(string key) => JsonNode.Parse(_replica.Rows.Find(new("bills", key))!.Json)!;

    private T View<T>()
        where T : TypedStateMachine, new() => (T)new T().ViewOf(_replica.Rows);

    private void Put(string table, string key, string json) =>
        Apply(new(1, 0) { Writes = { (new(table, key), new(Encoding.UTF8.GetBytes(json), 0)) } });

    private void Run<T>(Func<T, object?> command)
        where T : TypedStateMachine, new() => Apply(Prepare(command));

    private Transaction Prepare<T>(Func<T, object?> command)
        where T : TypedStateMachine, new()
    {
        var machine = new T();
        var builder = new TransactionBuilder(machine, _replica.Rows, 1, 0);
        builder.TryAdd(new StoredCommand<T>(machine.Json, Act.On(command), null), out var attempt);
        return attempt.Error is { } error ? throw error : builder.Transaction;
    }

    private void Apply(Transaction transaction) =>
        ((IStateMachine)_replica).Apply(default, transaction.ToBytes(), wantOutcome: false);

    internal sealed class Orders() : TypedStateMachine(OrderLinesJson.Default)
    {
        public Table<Line[]> Bills => Table<Line[]>("bills");
    }

    internal sealed record Line(int Id, int Net)
    {
        public int Gross => 2 * Net;
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Line[]))]
    internal sealed partial class OrderLinesJson : JsonSerializerContext;
}
