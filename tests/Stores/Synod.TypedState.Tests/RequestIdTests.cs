using System.Text.Json.Serialization;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Tests;

public sealed partial class RequestIdTests
{
    private static readonly string[] Voters = ["a", "b", "c"];

    private readonly IdClock[] _clocks = [new(), new(), new()];
    private Bank _bank = new();
    private WriterRules _rules = new() { Ids = IdRules.Of(10 * IdTable.BytesPerId, IdRules.RetentionMin) };
    private TimeSpan _now;

    public RequestIdTests()
    {
        Run(Upkeep.Register(new("a", ["a"], ["a"], static _ => false), long.MaxValue));
        Run(Upkeep.Build(_bank.Schema.Indexes[0]));
    }

    private IStateMachine Machine => _bank;

    private decimal Balance => ((Bank)_bank.ViewOf(_bank.Rows)).Balance.Value;

    [Fact]
    public void An_id_outlasts_its_answer()
    {
        DropAnswers();
        Execute(new Add(5), "paid");
        Assert.Throws<NoFundsException>(() => Execute(new Add(-9), "refused"));
        Execute(new Add(10), "later");

        Assert.Throws<RequestAlreadyDoneException>(() => Execute(new Add(5.0m), "paid"));
        Assert.Throws<RequestRefusedException>(() => Execute(new Add(-9), "refused"));
        Assert.Throws<RequestIdReusedException>(() => Execute(new Add(6), "paid"));
        Assert.Equal(15, Balance);
    }

    [Fact]
    public void A_full_budget_refuses_only_new_ids_until_the_oldest_one_has_lasted_ten_minutes()
    {
        DropAnswers();
        Fill(0, 10);
        Pass(IdRules.RetentionMin, 0, 1, 2);
        Assert.True(Assert.Throws<StateFullException>(() => Execute(new Add(1), "new")).IsOfIds);
        Assert.Throws<RequestAlreadyDoneException>(() => Execute(new Add(1), "0"));
        Assert.Equal(11, Execute(new Add(1), null));

        Pass(TimeSpan.FromMinutes(1.5), 0, 1);
        Assert.Throws<RequestAlreadyDoneException>(() => Execute(new Add(1), "0"));
        Assert.Equal(12, Execute(new Add(1), "new"));
        Assert.Throws<RequestAlreadyDoneException>(() => Execute(new Add(1), "1"));
        Assert.Equal(10, _bank.Rows.Ids!.Count);
    }

    [Fact]
    public void One_voter_cannot_age_an_id_and_old_ids_need_no_clock()
    {
        Fill(0, 10);
        Pass(TimeSpan.FromHours(1), 0);
        Assert.Equal(0, IdClock.TickOf(_bank.Rows));

        Pass(TimeSpan.FromMinutes(15), 0, 1, 2);
        var revision = _bank.Rows.Revision;
        Pass(TimeSpan.FromMinutes(15), 0, 1, 2);
        Assert.Equal(revision, _bank.Rows.Revision);
        Assert.Equal(0, _rules.Ids.YoungIdsIn(_bank.Rows));
    }

    [Fact]
    public void The_longest_retention_and_the_lowest_budget_count()
    {
        _rules = _rules with { Ids = _rules.Ids.And(IdRules.Of(1 << 20, TimeSpan.FromMinutes(30))) };
        Fill(0, 10);
        Pass(TimeSpan.FromMinutes(30), 0, 1, 2);
        Assert.Equal(10, _rules.Ids.YoungIdsIn(_bank.Rows));
        Assert.Throws<StateFullException>(() => Execute(new Add(1), "new"));
    }

    [Fact]
    public void A_refusal_returns_with_its_class_message_and_properties()
    {
        var first = Assert.Throws<NoFundsException>(() => Execute(new Add(-9.5m), "id"));
        Execute(new Add(100), null);

        var again = Assert.Throws<NoFundsException>(() => Execute(new Add(-9.50m), "id"));

        Assert.Equal((first.Message, 9.5m, DayOfWeek.Friday), (again.Message, again.Missing, again.Day));
        Assert.Throws<RequestIdReusedException>(() => Execute(new Add(-1), "id"));
        Assert.Equal(100, Balance);
    }

    [Theory]
    [InlineData("range", typeof(ArgumentOutOfRangeException))]
    [InlineData("key", typeof(KeyNotFoundException))]
    [InlineData("unique", typeof(UniqueIndexException))]
    [InlineData("opaque", typeof(RequestRefusedException))]
    [InlineData("long", typeof(RequestRefusedException))]
    public void Any_refusal_is_remembered(string kind, Type repeated)
    {
        var first = Assert.ThrowsAny<Exception>(() => Execute(new Fail(kind), "id"));

        var again = Assert.Throws(repeated, () => Execute(new Fail(kind), "id"));

        Assert.NotSame(first, again);
        Assert.Contains(first.Message[..Math.Min(first.Message.Length, 200)], again.Message, StringComparison.Ordinal);
        Assert.True(_bank.Rows.Ids!.Find(Digest.Of("id"))!.Value.IsRefused);
    }

    [Fact]
    public void A_command_that_this_instance_cannot_store_leaves_its_id_free()
    {
        Assert.Throws<StateFormatException>(() => Execute(new Fail("format"), "id"));
        Assert.Equal(1, Execute(new Add(1), "id"));
    }

    [Fact]
    public void Commands_are_compared_by_their_values()
    {
        var noon = new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
        var order = new Order(100m, noon, new() { ["a"] = 1.0m, ["b"] = 2 }, [1, 2], [1, 2], "1.0");
        var equal = new Order(
            100.00m, noon.ToOffset(TimeSpan.FromHours(9)), new() { ["b"] = 2.00m, ["a"] = 1 }, [2, 1], [1, 2], "1.0");
        Order[] others =
        [
            order with { Sum = 10 }, order with { Due = noon.AddTicks(1) }, order with { Steps = [2, 1] },
            order with { Prices = new() { ["a"] = 2, ["b"] = 1 } }, order with { Tags = [1] },
            order with { Note = "1" },
        ];

        Assert.Equal(1, Execute(order, "id"));
        Assert.Equal(1, Execute(equal, "id"));
        Assert.All(others, other => Assert.Throws<RequestIdReusedException>(() => Execute(other, "id")));
    }

    [Fact]
    public void A_command_that_is_no_plain_data_is_compared_by_its_values_too()
    {
        var noon = new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
        var tokyo = noon.ToOffset(TimeSpan.FromHours(9));

        Assert.Equal(1, Execute(new Bill(10.5m, noon, [[1, 2], [3]], [[1], [2]], new Cash(noon)), "id"));
        Assert.Equal(1, Execute(new Bill(10.50m, tokyo, [[3], [2, 1]], [[1], [2]], new Cash(tokyo)), "id"));

        Assert.Throws<RequestIdReusedException>(
            () => Execute(new Bill(10.5m, noon, [[1, 2], [3]], [[2], [1]], new Cash(noon)), "id"));
        Assert.Throws<RequestIdReusedException>(
            () => Execute(new Bill(10.5m, noon, [[1, 2], [3]], [[1], [2]], new Cash(noon.AddTicks(1))), "id"));
    }

    [Fact]
    public void A_stale_writer_neither_repeats_a_command_nor_reports_it_as_not_done()
    {
        DropAnswers();
        var stale = Prepare(new Touch(), "id");
        Execute(new Touch(), "id");
        Assert.False(Commit(stale));

        Fill(0, 9);
        var full = Prepare(new Touch(), "late");
        _rules = _rules with { Ids = _rules.Ids with { IdsMax = 11 } };
        Execute(new Touch(), "late");
        Assert.False(Commit(full));
    }

    [Theory]
    [InlineData(5, "first", true)]
    [InlineData(-9, "first", true)]
    [InlineData(-9, "first", false)]
    [InlineData(-9, null, false)]
    public void A_repetition_or_a_refusal_also_stops_the_former_holder_of_a_lock(int amount, string? id, bool repeats)
    {
        if (repeats)
        {
            Record.Exception(() => Execute(new Add(amount), id));
        }
        var late = AsHolder("old", new Add(100), null);

        var error = Record.Exception(() => Run(AsHolder("next", new Add(amount), id)));

        Assert.Equal(amount < 0 ? typeof(NoFundsException) : null, error?.GetType());
        Assert.Throws<FenceMovedException>(() => Run(late));
        Assert.Equal(Math.Max(0, amount), Balance);
    }

    [Fact]
    public void A_former_holder_leaves_its_id_free()
    {
        var late = AsHolder("old", new Add(5), "id");
        Run(AsHolder("next", new Touch(), null));

        Assert.Throws<FenceMovedException>(() => Run(late));

        Assert.Equal(5m, Run(AsHolder("next", new Add(5), "id")));
    }

    [Fact]
    public void Two_writers_cannot_both_take_the_last_place()
    {
        Fill(0, 9);
        var other = Prepare(new Touch(), "other");
        Execute(new Touch(), "own");
        Assert.False(Commit(other));
    }

    [Fact]
    public void The_gate_takes_over_the_answers_of_the_last_release()
    {
        DropAnswers();
        _rules = _rules with { IsBeforeGate = true };
        Execute(new Add(5), "old");
        Assert.Throws<NoFundsException>(() => Execute(new Add(-9), "refused"));
        var stale = Prepare(new Touch(), "new");
        Assert.Equal((RowStore.FirstFormat, RowStore.IndexFormat), (stale.Format, Machine.FormatVersion));
        Assert.Equal(["old"], _bank.Rows.Of(RowKey.Answers).Keys);

        _rules = _rules with { IsBeforeGate = false };
        Execute(new Touch(), "new");
        _rules = _rules with { IsBeforeGate = true };

        Assert.False(Commit(stale));
        Assert.Throws<RequestAlreadyDoneException>(() => Execute(new Add(5), "old"));
        Assert.Throws<RequestAlreadyDoneException>(() => Execute(new Touch(), "new"));
        Assert.Equal(9, _bank.DirectoryFormat);
    }

    [Fact]
    public void A_snapshot_has_the_ids_of_its_moment_with_their_ages()
    {
        _rules = _rules with { Ids = _rules.Ids with { IdsMax = 300, AnswersBytesMax = 0 } };
        Fill(0, 1);
        Pass(TimeSpan.FromMinutes(12), 0, 1);
        Fill(1, 299);
        var sum = Machine.EffectSum;
        var cursor = Machine.OpenSnapshot();
        Execute(new Add(1), "after");

        var builder = Machine.BuildFromSnapshot(Machine.FormatVersion)!;
        for (var hasMore = true; hasMore;)
        {
            var slice = new ByteWriter();
            hasMore = cursor.WriteSlice(slice, 100);
            Assert.Null(builder.Take(slice.Memory));
        }
        _bank = (Bank)builder.Finish()!;

        Assert.Equal((sum, cursor.Written), (Machine.EffectSum, builder.Taken));
        Assert.Throws<RequestAlreadyDoneException>(() => Execute(new Add(1), "0"));
        Assert.Equal(301, Execute(new Add(1), "after"));
        Assert.Throws<StateFullException>(() => Execute(new Add(1), "further"));
    }

    [Fact]
    public void A_damaged_transaction_is_read_or_refused()
    {
        var bytes = Prepare(new Touch(), "id").ToBytes();
        var random = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var damaged = bytes[..random.Next(bytes.Length - 60, bytes.Length + 1)];
            damaged[^random.Next(1, 60)] = (byte)random.Next(256);
            Assert.True(Record.Exception(() => Transaction.Read(damaged)) is null or FormatException);
        }
    }

    private void DropAnswers() => _rules = _rules with { Ids = _rules.Ids with { AnswersBytesMax = 0 } };

    private void Fill(int first, int count)
    {
        for (var id = first; id < first + count; id++)
        {
            Execute(new Add(1), $"{id}");
        }
    }

    /// <summary>Lets some of the three voters run for a time.</summary>
    private void Pass(TimeSpan time, params int[] running)
    {
        for (var end = _now + time; _now < end; _now += TimeSpan.FromSeconds(0.25))
        {
            foreach (var voter in running)
            {
                var members = new UpkeepMembers(Voters[voter], Voters, Voters, static _ => false);
                if (_clocks[voter].VoteAt(_bank.Rows, _now, members, _rules.Ids) is { } vote
                    && vote.IsDue(_bank, _bank.Rows))
                {
                    Run(vote);
                }
            }
        }
    }

    private decimal Execute(ICommand<Bank, decimal> command, string? id) =>
        (decimal)Run(new StoredCommand<Bank>(_bank.Json, command, id))!;

    private IWork AsHolder(string holder, ICommand<Bank, decimal> command, string? id) =>
        new Fence("job", holder, _bank.Rows).Before(new StoredCommand<Bank>(_bank.Json, command, id));

    private object? Run(IWork work)
    {
        Assert.True(Commit(Prepare(work, out var attempt)));
        return attempt.Error is { } error ? throw error : attempt.Answer;
    }

    private Transaction Prepare(ICommand<Bank, decimal> command, string id) =>
        Prepare(new StoredCommand<Bank>(_bank.Json, command, id), out _);

    private Transaction Prepare(IWork work, out Attempt attempt)
    {
        var builder = new TransactionBuilder(_bank, _bank.Rows, writer: 1, conflicts: 0, _rules);
        Assert.True(builder.TryAdd(work, out attempt));
        return builder.Transaction;
    }

    private bool Commit(Transaction transaction) =>
        TransactionOutcome.IsCommitted(Machine.Apply(Slot.Zero, transaction.ToBytes(), wantOutcome: true)!);

    private sealed class Bank() : ContractState(BankJson.Default)
    {
        public Cell<decimal> Balance => Cell("balance", 0m);

        public Table<Holder> Cards => Table<Holder>("cards");

        public TableIndex<Holder> ByName => Cards.UniqueIndex(nameof(Holder.Name));
    }

    private sealed record Holder(string Name);

    private sealed record Add(decimal Amount) : ICommand<Bank, decimal>
    {
        public decimal Apply(Bank state) => state.Balance.Value + Amount < 0
            ? throw new NoFundsException("card 7", -state.Balance.Value - Amount)
            : state.Balance.Value += Amount;
    }

    /// <summary>It reads no row, so only its id can make it conflict.</summary>
    private sealed record Touch : ICommand<Bank, decimal>
    {
        public decimal Apply(Bank state) => 0;
    }

    private sealed record Order(
        decimal Sum, DateTimeOffset Due, Dictionary<string, decimal> Prices, HashSet<int> Tags, List<int> Steps,
        string Note) : ICommand<Bank, decimal>
    {
        public decimal Apply(Bank state) => ++state.Balance.Value;
    }

    /// <summary>Its properties have no setters.</summary>
    private sealed class Bill(
        decimal sum, DateTimeOffset? due, HashSet<HashSet<int>> groups, HashSet<int>[] steps, Means means)
        : ICommand<Bank, decimal>
    {
        [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
        public decimal Sum { get; } = sum;

        public DateTimeOffset? Due { get; } = due;

        public HashSet<HashSet<int>> Groups { get; } = groups;

        public HashSet<int>[] Steps { get; } = steps;

        public Means Means { get; } = means;

        public decimal Apply(Bank state) => ++state.Balance.Value;
    }

    [JsonDerivedType(typeof(Cash), "cash")]
    private abstract record Means;

    private sealed record Cash(DateTimeOffset Counted) : Means;

    private sealed record Fail(string Kind) : ICommand<Bank, decimal>
    {
        public decimal Apply(Bank state)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(Kind == "range" ? -5 : 0);
            state.Cards["a"] = Kind == "key" ? state.Cards["absent"] : new(Kind == "format" ? "\ud800" : "ann");
            state.Cards["b"] = new("ann");
            return Kind switch
            {
                "opaque" => throw new AggregateException(new TimeoutException()),
                "long" => throw new ArithmeticException(new string('x', 1 << 20)),
                _ => 0,
            };
        }
    }

#pragma warning disable CA1064 // An application's exception need not be public.
    private sealed class NoFundsException(string card, decimal missing) : Exception($"{card} has no funds")
#pragma warning restore CA1064
    {
        public decimal Missing => missing;

        public DayOfWeek Day { get; } = DayOfWeek.Friday;
    }

    [JsonSerializable(typeof(Add)), JsonSerializable(typeof(Touch)), JsonSerializable(typeof(Order))]
    [JsonSerializable(typeof(Fail)), JsonSerializable(typeof(Holder)), JsonSerializable(typeof(Bill))]
    private sealed partial class BankJson : JsonSerializerContext;
}
