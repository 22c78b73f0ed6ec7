using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.Simulation.Worlds;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;

namespace Synod.Embedding.Tests;

/// <summary>The rules of a typed state machine, on one replica without a node.</summary>
public sealed class TypedRowTests
{
    private Shop _replica = Admitted();

    public static TheoryData<string> Losses => [.. Mistakes.Keys];

    private static Dictionary<string, Action<Shop>> Mistakes { get; } = new()
    {
        ["A SpecialItem would be read as a Item"] = s => s.Items["a"] = new SpecialItem("pen", 5),
        ["A NamedList would lose Name"] = s => s.Carts["a"] = new(new NamedList("gifts")),
        ["The comparer"] = s => s.Maps["a"] = new(StringComparer.OrdinalIgnoreCase),
        ["Double cannot be written"] = s => s.Ratio.Value = double.NaN,
        ["String cannot be written"] = s => s.Texts["a"] = "\U0001F600"[..1],
        ["Item cannot be written"] = s => s.Items["a"] = new("\U0001F600"[1..] + "pen"),
        ["half a surrogate pair"] = s => s.Maps["a"] = new() { ["\U0001F600"[..1]] = 1 },
        ["the limit is 1048576"] = s => s.Texts["a"] = new('x', 1 << 20),
    };

    private IStateMachine Machine => _replica;

    private Shop View => (Shop)_replica.ViewOf(_replica.Rows);

    [Theory]
    [MemberData(nameof(Losses))]
    public void A_value_that_JSON_would_lose_fails_the_whole_command(string message)
    {
        var error = Assert.Throws<StateFormatException>(() => Change(state =>
        {
            state.Total.Value = 1;
            Mistakes[message](state);
        }));
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
        Assert.Equal(0, _replica.Rows.Bytes);
    }

    [Fact]
    public void A_type_that_JSON_would_lose_stops_the_start()
    {
        AssertRefused<Shelf<PrivateField>>("PrivateField._uses would not be stored");
        AssertRefused<Shelf<NoSetter>>("NoSetter.Uses has no setter");
        AssertRefused<Shelf<(int, int)>>("cannot be stored");
        AssertRefused<Shelf<Stack<int>>>("A stack would be read in reverse");
        AssertRefused<Shelf<Anything>>("A value of the type object");
        AssertRefused<Shelf<Uri>>("Add [JsonSerializable(typeof(Uri))] to ShopJson");
        AssertRefused<ShopWithReservedName>("must not be empty or begin with $");

        static void AssertRefused<T>(string message)
            where T : ContractState, new() => Assert.Contains(
                message, Assert.Throws<StateFormatException>(StateShape.Of<T>).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_field_of_the_state_and_an_asynchronous_command_are_refused()
    {
        Assert.StartsWith(
            "ShopWithField.Sold would", Assert.Throws<StateFormatException>(() => new ShopWithField()).Message);
        Assert.Throws<StateFormatException>(() => new StoredCommand<Shop>(_replica.Json, new Later(), null));
    }

    [Fact]
    public void Text_with_surrogate_pairs_is_stored()
    {
        const string Text = "a\U0001F600\uFFFD\U0001F600";
        Change(state => state.Maps[Text] = new() { [Text] = 1 });
        Change(state => state.Items["a"] = new(Text));
        Assert.Equal(1, View.Maps[Text][Text]);
        Assert.Equal(Text, View.Items["a"].Name);
    }

    [Fact]
    public void No_answer_is_kept_for_changes_that_are_made_after_Apply()
    {
        var builder = new TransactionBuilder(_replica, _replica.Rows, 1, 0);
        Assert.True(builder.TryAdd(new StoredCommand<Shop>(_replica.Json, new CountLazily(), "id"), out var attempt));
        Assert.Empty(builder.Transaction.Writes);
        Assert.StartsWith("A table was used after Apply", attempt.Error?.Message);
    }

    [Fact]
    public void Changes_in_place_are_stored_unless_the_command_throws()
    {
        Change(state => state.Carts["a"] = new(["pen"], new(3)));
        Change(state =>
        {
            state.Carts["a"].Items.Add("ink");
            state.Queue.Value.Add("a");
        });
        Assert.Throws<TimeoutException>(() => Change(state =>
        {
            state.Carts["a"].Items.Clear();
            state.Carts.Remove("a");
            throw new TimeoutException();
        }));
        Assert.Equal(["pen", "ink"], View.Carts["a"].Items);
        Assert.Equal(["a"], View.Queue.Value);
    }

    [Fact]
    public void Answers_and_reads_cannot_change_the_state()
    {
        var answer = (Cart)Run(state => state.Carts["a"] = new(["pen"]))!;
        answer.Items.Clear();
        var before = View;
        before.Carts["a"].Items.Clear();
        Assert.Throws<InvalidOperationException>(() => before.Total.Value = 1);
        var late = (IEnumerable<Cart>)Run(state => state.Carts.Values)!;
        Assert.Throws<InvalidOperationException>(late.ToList);
        Assert.Equal(["pen"], View.Carts["a"].Items);
        Change(state => state.Carts.Remove("a"));
        Assert.Single(before.Carts);
    }

    [Fact]
    public void A_command_conflicts_only_if_a_row_or_a_list_that_it_has_seen_changes()
    {
        var other = Prepare(state => state.Numbers["b"] = 1);
        var absent = Prepare(state => state.Numbers.ContainsKey("a"));
        var counted = Prepare(state => state.Total.Value = state.Numbers.Count);
        var failed = Prepare(state => state.Numbers["a"]);
        Change(state => state.Numbers["a"] = 1);
        Assert.Equal([false, false, false, true], new[] { absent, counted, failed, other }.Select(Commit));
    }

    [Fact]
    public void A_slow_writer_gets_its_turn_and_a_dead_one_stops_no_other()
    {
        static object? Add(Shop state) => state.Total.Value++;
        var slow = Prepare(Add, writer: 2, conflicts: 1);
        Run(Add);
        Assert.False(Commit(slow));
        Assert.False(Commit(Prepare(Add)));
        Assert.True(Commit(Prepare(Add, writer: 2, conflicts: 2)));
        Assert.False(Commit(slow));
        Restore();
        Assert.False(Commit(Prepare(Add, conflicts: 1)));
        Assert.True(Commit(Prepare(Add, conflicts: 2)));
        Assert.Equal(3, View.Total.Value);
    }

    [Fact]
    public void A_snapshot_has_the_rows_of_its_moment_in_ordinal_order()
    {
        string[] keys = ["", "B", "a", "ä", .. Enumerable.Range(100, 900).Select(static i => $"é{i}")];
        Change(state => Array.ForEach([.. keys.Reverse()], key => state.Numbers[key] = key.Length));
        var sum = Machine.EffectSum;
        Assert.True(Restore(() => Change(state => state.Numbers["a"] = 7)) > 10);
        Assert.Equal(sum, Machine.EffectSum);
        Assert.Equal(keys.Select(static key => KeyValuePair.Create(key, key.Length)), View.Numbers);
    }

    [Fact]
    public void The_checksum_follows_the_values()
    {
        Change(state => state.Total.Value = 1);
        var sum = Machine.EffectSum;
        _replica = Admitted();
        Change(state => state.Total.Value = 2);
        Assert.NotEqual(sum, Machine.EffectSum);
    }

    [Fact]
    public void Each_step_of_a_transaction_gives_the_checksum_of_its_last_writes_as_in_the_release()
    {
        RowKey a = new("rows", "a"), b = new("rows", "b");
        Row one = new("1"u8.ToArray(), 0), two = new("2"u8.ToArray(), 0);
        Assert.True(Commit(new(1, 0) { Writes = { (b, one), (a, one), (b, null), (a, two) } }));
        var sum = Machine.EffectSum;
        _replica = Admitted();
        Assert.True(Commit(new(1, 0) { Writes = { (a, two), (b, null) } }));
        Assert.Equal(sum, Machine.EffectSum);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void The_oldest_answers_are_forgotten_alike_after_a_snapshot()
    {
        void Remember(int i)
        {
            var next = new Transaction(1, 0);
            next.Writes.Add((new(RowKey.Answers, $"{100 - i}"), new(new byte[1_000_000], 0)));
            Assert.True(Commit(next));
        }
        for (var i = 0; i < 40; i++)
        {
            Remember(i);
            _ = i == 20 ? Restore() : 0;
        }
        Assert.Equal(Enumerable.Range(61, 33).Select(static i => $"{i}"), _replica.Rows.Of(RowKey.Answers).Keys);
    }

    [Fact]
    public void The_log_of_another_state_machine_is_not_skipped() =>
        Assert.Throws<FormatException>(() => Machine.Apply(new Slot(1), Counter.Add(1), wantOutcome: false));

    [Fact]
    public void The_simulator_takes_the_inventory()
    {
        var run = StateMachineSimulation.Run<Inventory>(
            seed: 1, n => n % 2 == 0 ? new Restock("pen", 1) : new Reserve($"order {n}", "pen", 2));

        Assert.Empty(run.Violations);
        Assert.Contains(run.Acknowledged, done => done is (Reserve, true));
        Assert.Equal(3, run.States.Count);
        var restocked = run.Acknowledged.Count(done => done.Command is Restock);
        Assert.All(run.States, state => Assert.InRange(
            state.Stock["pen"] + (2 * state.Orders.Count),
            restocked, restocked + run.Unknown.OfType<Restock>().Count()));
    }

    private static Shop Admitted()
    {
        var shop = new Shop();
        Acts.Admit(shop, shop, "1");
        return shop;
    }

    private Transaction Prepare(Func<Shop, object?> apply, ulong writer = 1, uint conflicts = 0) =>
        Prepare(apply, writer, conflicts, out _);

    private Transaction Prepare(Func<Shop, object?> apply, ulong writer, uint conflicts, out Attempt attempt)
    {
        var builder = new TransactionBuilder(_replica, _replica.Rows, writer, conflicts);
        Assert.True(builder.TryAdd(new StoredCommand<Shop>(_replica.Json, new Do(apply), null), out attempt));
        return builder.Transaction;
    }

    private bool Commit(Transaction next) =>
        TransactionOutcome.IsCommitted(Machine.Apply(new Slot(1), next.ToBytes(), wantOutcome: true)!);

    private object? Run(Func<Shop, object?> apply)
    {
        Assert.True(Commit(Prepare(apply, 1, 0, out var attempt)));
        return attempt.Error is { } error ? throw error : attempt.Answer;
    }

    private void Change(Action<Shop> apply) => Run(state =>
    {
        apply(state);
        return null;
    });

    /// <summary>Replaces the replica with one from its snapshot, and returns the number of slices.</summary>
    private int Restore(Action? meanwhile = null)
    {
        var (cursor, builder, slices) = (Machine.OpenSnapshot(), Machine.BuildFromSnapshot(Machine.FormatVersion)!, 0);
        meanwhile?.Invoke();
        for (var hasMore = true; hasMore; slices++)
        {
            var slice = new ByteWriter();
            hasMore = cursor.WriteSlice(slice, 1000);
            Assert.Null(builder.Take(slice.Memory));
        }
        Assert.Equal(cursor.Written, builder.Taken);
        _replica = (Shop)builder.Finish()!;
        return slices;
    }

    private sealed class NamedList(string name) : List<string>
    {
        public string Name { get; } = name;
    }
}
