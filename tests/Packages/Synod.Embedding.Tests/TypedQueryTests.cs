using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using Synod.TypedState.Tables;
using Synod.TypedState.Versions;

namespace Synod.Embedding.Tests;

/// <summary>Ranges, indexes and expiry, without a node.</summary>
public sealed partial class TypedQueryTests
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly TestState<OldTheatre> _old = new();
    private readonly TestState<Theatre> _theatre;
    private readonly Theatre _machine = new();

    public TypedQueryTests()
    {
        _theatre = _old.StartBeside<Theatre>();
        Acts.Admit(_machine, new OldTheatre(), "1");
        Acts.Admit(_machine, _machine, "2");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void The_tree_agrees_with_a_sorted_dictionary_and_stays_shallow()
    {
        var random = new Random(1);
        var model = new SortedList<string, Row>(
            Enumerable.Range(0, 1000).ToDictionary(static i => $"{i}", static _ => new Row([], 1)),
            StringComparer.Ordinal);
        var tree = RowTree.Of([.. model.Select(static e => (e.Key, e.Value))]);
        for (var stamp = 1u; stamp < 3000 || model.Count > 0; stamp++) // It grows to three levels, and shrinks to none.
        {
            var row = random.Next(8) < (stamp < 1000 ? 1 : 7) ? null : new Row([], stamp % 100 / 99, stamp);
            var key = row is null && model.Count > 0 ? model.Keys[random.Next(model.Count)] : $"{random.Next(3000)}";
            var before = tree;
            tree = tree.With(key, row);
            _ = model.Remove(key) | (row is not null && model.TryAdd(key, row));
            Assert.Same(row, tree.Find(key));
            Assert.Equal(model.Values.Select(static each => each.Upgrades).DefaultIfEmpty().Max(), tree.UpgradesMax);
            Assert.Equal(
                model.Values.Select(static each => each.Upgrades).DefaultIfEmpty(ushort.MaxValue).Min(),
                tree.UpgradesMin);
            var span = new RowSpan("", null, Bound(), Bound());
            var expected = model.Where(e => span.Contains(e.Key)).Select(static e => (e.Key, Row: e.Value)).ToList();
            Assert.True(expected.SequenceEqual(tree.Between(span.From, span.To)));
            Assert.True(Enumerable.Reverse(expected).SequenceEqual(tree.Between(span.From, span.To, true)));
            Assert.Equal(
                new(expected.Count, expected.Select(static e => e.Row.Stamp).DefaultIfEmpty().Max()),
                tree.SummaryOf(span.From, span.To));
            Assert.Equal(row is null ? [] : [(key, row)], tree.Except(before));
            Assert.Equal(row is null ? [] : [(key, row)], tree.WrittenAfter(stamp - 1));
        }
        var ascending = Enumerable.Range(0, 10_000).Aggregate(RowTree.Empty, (t, i) => t.With($"{i:D5}", new([], 0)));
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        ascending.With("99999", null);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 1, 32 * 64);

        string? Bound() => random.Next(4) == 0 ? null : $"{random.Next(3000)}";
    }

    [Theory]
    [InlineData(false, "null false true -1e30 -10.5 -10 -9.99 -0.01 0 1e-7 0.5 1 9 10 10.01")]
    [InlineData(false, "9007199254740992 9007199254740993")]
    [InlineData(false, """null "" "\u0000" "\u0000\u0000" "\u0000a" "B" "a" "a\u0000" "aa" "\uFFFF" """)]
    [InlineData(true, """ "2030-01-01T13:00:00+02:00" "2030-01-01T11:30:00" "2030-01-01T12:00:00Z" """)]
    [InlineData(true, """ "2030-01-01T12:00:00Z" "2030-01-01T12:00:00.1Z" """)]
    public void Indexed_values_have_the_order_of_their_type_whatever_follows_them(bool isTime, string ascending)
    {
        var values = ascending.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(json => IndexValue.Of(Encoding.UTF8.GetBytes(json), isTime)).ToList();
        Assert.All(values.Zip(values.Skip(1)), static pair =>
            Assert.True(string.CompareOrdinal(pair.First + "\uFFFF\uFFFF", pair.Second) < 0));
        Assert.Single("1 1.0 10e-1 0.1E+1".Split(' ').Select(IndexValue.OfNumber).Distinct());
    }

    [Fact]
    public void Ranges_and_prefixes_have_their_rows_in_order()
    {
        string[] keys = ["a", "b/", "b/1", "b/\uFFFF", "b0", "\uD7FF1", "\uD83D\uDFFF", "\uFFFF\uFFFF"];
        _theatre.Run(s => keys.Count(key => s.Tickets.TryAdd(key, new(key))));
        var tickets = _theatre.State.Tickets;
        Assert.Equal(keys[1..4], tickets.WithPrefix("b/").Keys);
        Assert.Equal(["b/1", "b/", "a"], tickets.Range(null, "b/2").Descending().Values.Select(static t => t.Holder));
        Assert.Empty(tickets.Range("c", "a"));
        Assert.Equal(keys.Length, tickets.WithPrefix("").Count);
        Assert.All(keys, key => Assert.Contains(key, (string[])_theatre.Run(
            s => s.Tickets.WithPrefix(key[..1]).Keys.ToArray())!));
    }

    [Fact]
    public void An_index_finds_values_and_ranges_with_the_changes_of_the_command()
    {
        _theatre.Run(
            s => Enumerable.Range(1, 12).Count(i => s.Tickets.TryAdd($"{i}", new("ann", $"{i % 2}", i, Price: i))));
        var state = _theatre.State;
        Assert.Equal(["9", "10", "11"], state.ByPrice.Range(8.5m, 12).Keys);
        Assert.Equal(["7", "9", "11"], state.BySeat.Range(("1", 7), ("1", 99)).Keys);
        Assert.Equal(6, state.BySeat.Find("0").Count);
        Assert.Equal((12, 0), (state.Ends.Find(null).Count, state.Ends.Range(null, null).Count));
        Assert.Throws<ArgumentException>(() => state.ByPrice.Find("9"));
        Assert.Throws<StateFormatException>(() => state.Tickets.Index(nameof(Ticket.Show)).Find("0"));
        Assert.Equal("0 2", _theatre.Run(s =>
        {
            (s.Tickets["0"], s.Tickets["1"], s.Tickets["2"]) = (new("bob"), new("bob"), new("bob"));
            s.Tickets.Remove("1");
            return string.Join(' ', s.ByHolder.Find("bob").Keys);
        }));
    }

    [Fact]
    public void An_index_sees_changes_in_place_and_the_default_of_a_new_property()
    {
        var old = new TestState<Plain<Bare>>();
        old.Run(s => s.All["old"] = new());
        var staged = old.StartBeside<Staged>();
        old.Run(s => s.All["later"] = new());
        Assert.Equal(["later", "old"], staged.State.ByStage.Find("open").Keys);
        Assert.Equal(1, staged.Run(s => (s.All["old"].Stage = "paid") is var paid ? s.ByStage.Find(paid).Count : 0));
    }

    [Fact]
    public void A_unique_index_also_binds_a_version_that_lacks_it()
    {
        _old.Run(s => (s.Tickets["a"], s.Tickets["b"]) = (new("ann", "x", 1), new("bob", "x", 2)));
        var error = Assert.Throws<UniqueIndexException>(() => _old.Run(s => s.Tickets["0"] = new("cy", "x", 1)));
        Assert.Equal(("tickets", "0", "a"), (error.Table, error.Key, error.Holder));
        _old.Run(s => (s.Tickets["a"], s.Tickets["b"]) = (s.Tickets["b"], s.Tickets["a"]));
        _old.Run(s => (s.Tickets["c"], s.Tickets["d"]) = (new("cy", "x"), new("di", "x"))); // Null equals nothing.
        Assert.Equal(["c", "d", "b", "a"], _theatre.State.BySeat.Find("x").Keys);
        Assert.Equal(4, _theatre.State.ByPrice.Find(10).Count);
    }

    [Fact]
    public void A_unique_index_is_not_built_over_duplicates_even_if_they_come_during_its_build()
    {
        var build = Prepare(Upkeep.Build(_machine.Schema.IndexOf("tickets", IndexKind.Unique, ["Show", "Seat"])));
        var duplicates = Act.On<OldTheatre>(s => s.Tickets["a"] = s.Tickets["b"] = new("ann", "x", 1));
        Assert.True(Commit(Prepare(new StoredCommand<OldTheatre>(_machine.Json, duplicates, null), new OldTheatre())));
        Assert.False(Commit(build));
        Assert.False(_machine.Rows.HasIndexes);
        var old = new TestState<OldTheatre>();
        old.Execute(duplicates);
        Assert.Matches("the same Show, Seat", Assert.Throws<StateFormatException>(old.StartBeside<Theatre>).Message);
    }

    [Fact]
    public void A_range_in_a_command_conflicts_only_with_changes_in_that_range()
    {
        BuildIndexes();
        Assert.True(Commit(Prepare(s => (s.Tickets["b1"], s.Tickets["d1"]) = (new("bob"), new("di")))));
        Transaction[] readers =
        [
            Prepare(s => s.Tickets.WithPrefix("a").Count), Prepare(s => s.Tickets.WithPrefix("b").ToList()),
            Prepare(s => s.ByHolder.Find("ann").Count), Prepare(s => s.Tickets.WithPrefix("d").ToList()),
            Prepare(s => s.ByHolder.Find("di").ToList()), Prepare(s => s.Archive.Count),
        ];
        Assert.True(Commit(Prepare(s => s.Tickets.TryAdd("a1", new("ann")) && s.Tickets.Remove("b1"))));
        Assert.Equal([false, false, false, true, true, true], readers.Select(Commit));
    }

    [Fact]
    public void Two_writers_cannot_take_one_unique_value_even_for_a_moment()
    {
        BuildIndexes();
        var first = Prepare(s => s.Tickets["a"] = new("", "x", 1));
        var second = Prepare(s => s.Tickets["b"] = new("", "x", 1));
        var passing = Prepare(s => s.Tickets["c"] = new("", "x", 1), s => s.Tickets.Remove("c"));
        Assert.Equal([true, false, false], new[] { first, second, passing }.Select(Commit));
    }

    [Fact]
    public void A_count_conflicts_only_with_its_table_also_without_an_index()
    {
        Transaction[] readers = [Prepare(s => s.Tickets.Count), Prepare(s => s.Archive.Count)];

        Assert.True(Commit(Prepare(s => s.Archive["a"] = new("ann"))));

        Assert.False(_machine.Rows.HasIndexes);
        Assert.Equal([true, false], readers.Select(Commit));
    }

    [Fact]
    public void A_replica_from_a_snapshot_has_the_indexes()
    {
        IStateMachine machine = _machine;
        Assert.Equal(RowStore.FirstFormat, machine.FormatVersion);
        BuildIndexes();
        Assert.True(Commit(Prepare(s => s.Tickets["a"] = new("ann"))));
        Assert.Equal(RowStore.IndexFormat, machine.FormatVersion);
        var (slice, builder) = (new ByteWriter(), machine.BuildFromSnapshot(machine.FormatVersion)!);
        machine.OpenSnapshot().WriteSlice(slice, int.MaxValue);
        Assert.Null(builder.Take(slice.Memory));
        var built = (Theatre)builder.Finish()!;
        Assert.Equal((machine.EffectSum, _machine.Rows.Bytes), (((IStateMachine)built).EffectSum, built.Rows.Bytes));
        Assert.Equal(["a"], ((Theatre)built.ViewOf(built.Rows)).ByHolder.Find("ann").Keys);
    }

    [Fact]
    public void A_row_expires_after_its_time_also_if_an_older_version_has_changed_it()
    {
        _theatre.Run(s => Enumerable.Range(0, 300).Count(i => s.Tickets.TryAdd($"{i}", new("ann", Until: Noon))));
        _theatre.Run(s => s.Tickets["sold"] = new("bob"));
        _old.Run(s => s.Tickets["1"] = new("amy"));
        _theatre.Expire(Noon);
        Assert.Equal(301, _theatre.State.Tickets.Count);
        _theatre.Expire(Noon.AddTicks(1));
        Assert.Equal(["sold"], _theatre.State.Tickets.Keys);
    }

    [Fact]
    public void One_fast_clock_removes_no_row_and_a_renewal_wins()
    {
        BuildIndexes();
        Assert.True(Commit(Prepare(s => s.Tickets["a"] = new("ann", Until: Noon))));
        var expire = Upkeep.Expire(_machine.Schema.IndexOf("tickets", IndexKind.Expiry, ["Until"]), As("1"));
        Assert.True(Commit(Prepare(Upkeep.ReportTime(As("1"), Noon.AddYears(1)))));
        Assert.True(Commit(Prepare(Upkeep.ReportTime(As("2"), Noon.AddSeconds(-1)))));
        Assert.Empty(Prepare(expire).Writes);
        Assert.True(Commit(Prepare(Upkeep.ReportTime(As("2"), Noon.AddSeconds(1)))));
        var removal = Prepare(expire);
        Assert.Single(removal.Writes);
        Assert.True(Commit(Prepare(s => s.Tickets["a"] = new("ann", Until: Noon.AddHours(1)))));
        Assert.False(Commit(removal));
        Assert.Empty(Prepare(expire).Writes);

        static UpkeepMembers As(string self) => new(self, ["1", "2", "3"], ["1", "2", "3"], static _ => false);
    }

    [Fact]
    public void A_wrong_index_is_refused_at_the_start()
    {
        Assert.Contains("expire at once", Assert.Throws<StateFormatException>(() => new TestState<Early>()).Message);
        Assert.Contains("Wrong.Double", Assert.Throws<StateFormatException>(() => new TestState<Derived>()).Message);
    }

    [Fact]
    public void A_subscriber_that_is_too_far_behind_learns_of_its_gap()
    {
        var tickets = ((Theatre)_machine.ViewOf(_machine.Rows)).Archive.Range(null, null);
        var (slow, quick) = (Subscribe(), Subscribe());
        for (var i = 0; i < 20; i++)
        {
            Assert.True(Commit(new Transaction(1, 0) { Writes = { (new("other", ""), new(new byte[1 << 20], 0)) } }));
            Assert.Null(quick.Next(_machine.Rows));
        }
        Assert.Null(slow.Next(_machine.Rows));
        Assert.Equal((true, false), (slow.HasGap, quick.HasGap));

        Subscription<Ticket> Subscribe()
        {
            var position = _machine.ChangeLog.Follow(_machine.Rows.Revision);
            var subscription = new Subscription<Ticket>(_machine.Json, tickets, position);
            Assert.Empty(subscription.Next(_machine.Rows)!);
            return subscription;
        }
    }

    [Fact]
    public void The_counted_memory_is_close_to_the_real_one()
    {
        var json = Encoding.UTF8.GetBytes("""{"Holder":"ann","Show":"hamlet"}""");
        var before = GC.GetAllocatedBytesForCurrentThread();
        var table = StoredTable.Of([.. Enumerable.Range(0, 1000).Select(
            i => (i.ToString("D12", CultureInfo.InvariantCulture), new Row([.. json], 0)))]);
        var list = 2 * 1000 * 16; // The argument, and its keys and rows before they are split.
        Assert.InRange((double)table.Bytes / (GC.GetAllocatedBytesForCurrentThread() - before - list), 0.9, 1.1);
    }

    private void BuildIndexes() =>
        Array.ForEach(_machine.Schema.Indexes, index => Assert.True(Commit(Prepare(Upkeep.Build(index)))));

    private Transaction Prepare(params Func<Theatre, object?>[] commands) =>
        Prepare(_machine, [.. commands.Select(each => new StoredCommand<Theatre>(_machine.Json, Act.On(each), null))]);

    private Transaction Prepare(IWork work, ContractState? version = null) => Prepare(version ?? _machine, [work]);

    private Transaction Prepare(ContractState version, IWork[] all)
    {
        var builder = new TransactionBuilder(version, _machine.Rows, 1, 0);
        Assert.All(all, work => Assert.Null(builder.TryAdd(work, out var attempt) ? attempt.Error : work));
        return builder.Transaction;
    }

    private bool Commit(Transaction next) =>
        TransactionOutcome.IsCommitted(((IStateMachine)_machine).Apply(new Slot(1), next.ToBytes(), true)!);

    internal class Plain<T>() : ContractState(QueryJson.Default)
        where T : notnull
    {
        public Table<T> All => Table<T>("rows");
    }

    internal sealed class Staged : Plain<WithStage>
    {
        public TableIndex<WithStage> ByStage => All.Index(nameof(WithStage.Stage));
    }

    internal sealed class Early : Plain<Wrong>
    {
        public TableIndex<Wrong> Ends => All.ExpiryIndex(nameof(Wrong.Until));
    }

    internal sealed class Derived : Plain<Wrong>
    {
        public TableIndex<Wrong> ByDouble => All.Index(nameof(Wrong.Double));
    }

    internal sealed record Bare : OpenRecord;

    internal sealed record WithStage : OpenRecord
    {
        [StoredDefault("open")]
        public string Stage { get; set; } = "open";
    }

    internal sealed record Wrong(int Count, [StoredDefault("2020-01-01T00:00:00Z")] DateTimeOffset Until)
    {
        public int Double => 2 * Count;
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Bare))]
    [JsonSerializable(typeof(WithStage))]
    [JsonSerializable(typeof(Wrong))]
    internal sealed partial class QueryJson : JsonSerializerContext;
}
