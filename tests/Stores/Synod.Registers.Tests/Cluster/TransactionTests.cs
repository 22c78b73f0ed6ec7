using System.Text;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Changes and reads of several registers. The simulator has the random faults.</summary>
public sealed class TransactionTests
{
    private static readonly string[] Keys = ["a", "b", "c"];

    private static readonly RegisterOptions Options =
        new() { RemoveAfter = TimeSpan.FromMilliseconds(20), PayloadBytesMax = 1000 };

    private TestCluster _cluster = new(3, Options);

    [Checklist("25")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true, 1000)]
    [InlineData(false, 1000)]
    [InlineData(true, 5)]
    [InlineData(false, 5)]
    public void The_others_end_the_transaction_of_a_node_that_dies_at_any_step(bool asks, int recordKeyBytesMax)
    {
        var found = new SortedSet<string>(StringComparer.Ordinal);
        for (var steps = 0; steps < 40; steps++)
        {
            _cluster = new TestCluster(3, Options with { RecordKeyBytesMax = recordKeyBytesMax });
            var request = Begin(1, "set x", Keys);
            _cluster.Pass(steps);
            _cluster.Kill(1);
            var killed = _cluster.Now;
            if (!asks)
            {
                _cluster.Run(() => !IsUnfinished(2) && !IsUnfinished(3) && _cluster.Now - killed > Options.ResendAfter);
                Assert.Equal(_cluster.Read(2, "a") is null ? [] : Keys, _cluster.Scan(3, ""));
            }
            var content = Assert.Single(Keys.Reverse().Select(key => _cluster.Change(2, key, "append y")).Distinct());
            Assert.True(content == "xy" || request.Result is null);
            Assert.True(!asks || _cluster.Now - killed < TimeSpan.FromMilliseconds(100));
            found.Add(content!);
        }
        Assert.Equal(["xy", "y"], found);
    }

    [Checklist("30")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_ends_a_transaction_of_many_keys_once_and_leaves_no_list(bool commits)
    {
        _cluster = new TestCluster(3, Options with { RecordKeyBytesMax = 1000 });
        string[] keys = [.. Enumerable.Range(0, 3000).Select(static i => $"{i:D4}")];
        var request = Begin(1, "set x", keys);
        _cluster.Run(() => commits ? request.Result is not null : IsInDoubt(2, keys[^1]));
        _cluster.Kill(1);
        Assert.Equal(commits ? keys : [], _cluster.Scan(2, "", 1000));
        Assert.InRange(_cluster[2].Counters.Rounds, 1, 5 * keys.Length);
        _cluster.Restart(1);
        _cluster.Run(() => Enumerable.Range(1, 3).All(node => _cluster[node].Count == (commits ? keys.Length : 0)));
    }

    [Checklist("41")]
    [Fact]
    public void A_register_that_is_only_read_keeps_its_version_and_an_absent_one_leaves_nothing()
    {
        _cluster.Change(1, "b", "set x");
        var before = Read(2, "a", "b");
        Assert.Equal("Done", Run(1, "get", "a", "b"));
        Assert.Equal(before, Read(2, "a", "b"));
        _cluster.Run(() => Enumerable.Range(1, 3).All(node => _cluster[node].Count == 1));
    }

    [Checklist("41")]
    [Fact]
    public void A_read_of_several_registers_writes_nothing_and_keeps_their_tombstones_until_it_ends()
    {
        _cluster.Change(1, "b", "set x");
        _cluster.Pass(50);
        var rounds = _cluster[2].Counters.Rounds;
        Read(2, "a", "b");
        Assert.Equal(rounds, _cluster[2].Counters.Rounds);

        // The read waits for c, because the commit of its transaction is lost for a while.
        _cluster.Network.Passes = (from, _, packet) => from != new NodeId(1) || packet.Span.IndexOf("b-first"u8) < 0
            || !IsInDoubt(2, "c");
        Begin(1, "set y", "b-first", "c");
        _cluster.Run(() => IsInDoubt(2, "c"));
        _cluster.Pass(10);
        var read = new Snapshot("a", "c");
        _cluster[2].Submit(read);
        _cluster.Change(3, "a", "set z");
        _cluster.Change(3, "a", "delete");
        _cluster.Pass(150);
        Assert.Null(read.Result);
        Assert.NotNull(_cluster[2].Table.Find("a"u8).AcceptedValue);
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Run(() => read.Result is not null && _cluster[2].Table.Find("a"u8).AcceptedValue is null);
    }

    [Checklist("29")]
    [Fact]
    public void All_nodes_take_turns_at_a_contended_register()
    {
        var running = new Changes?[9];
        var done = new int[3];
        _cluster.Run(() =>
        {
            for (var i = 0; i < running.Length; i++)
            {
                done[i % 3] += running[i]?.Result == "Done" ? 1 : 0;
                running[i] = running[i] is { Result: null } open ? open : Begin(1 + (i % 3), "set x", "a", $"b{i}");
            }
            return done.Sum() >= 150;
        });
        Assert.All(done, static count => Assert.InRange(count, 35, 65));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_transaction_with_many_keys_may_take_longer_than_one_request()
    {
        _cluster = new TestCluster(3, Options with { RequestTimeout = TimeSpan.FromMilliseconds(100) });
        _cluster.Network.Delay = static () => 8;
        var began = _cluster.Now;
        Assert.Equal("Done", Run(1, "set x", [.. Enumerable.Range(0, 8200).Select(static i => $"{i}")]));
        Assert.True(_cluster.Now - began > TimeSpan.FromMilliseconds(100));
    }

    [Checklist("43")]
    [Fact]
    public void A_failure_in_one_register_changes_none()
    {
        _cluster.Change(1, "c", $"big {Options.PayloadBytesMax}");
        Assert.Equal(nameof(RegisterFailure.TooLarge), Run(1, "append x", Keys));
        Assert.Equal(nameof(RegisterFailure.ChangeFailed), Run(1, "nonsense", Keys));
        Assert.Equal(["c"], _cluster.Scan(2, ""));
    }

    [Fact]
    public void Full_registers_refuse_growth_and_allow_deletions()
    {
        Assert.Equal("Done", Run(1, "set x", Keys));
        _cluster[1].BytesMax = 1;
        _cluster.Pass(10);
        Assert.Equal(nameof(RegisterFailure.NoMemory), Run(1, "append x", Keys));
        Assert.Equal("Done", Run(1, "delete", [.. Keys, "absent"]));
        Assert.Empty(_cluster.Scan(2, ""));
    }

    [Checklist("30")]
    [Fact]
    public void Full_registers_refuse_locks_above_their_reserve_before_any_change()
    {
        _cluster = new TestCluster(3, new RegisterOptions { RecordKeyBytesMax = 20_000 });
        string[] keys = [.. Enumerable.Range(0, 40).Select(static i => $"{i}".PadRight(16_000))];
        Assert.Equal("Done", Run(1, "set x", keys));
        _cluster.Pass(1000);
        _cluster[1].BytesMax = 1;
        _cluster.Kill(3);
        var rounds = _cluster[1].Counters.Rounds;
        Assert.Equal((nameof(RegisterFailure.NoMemory), rounds), (Run(1, "delete", keys), _cluster[1].Counters.Rounds));
        foreach (var half in keys.Chunk(20))
        {
            Assert.Equal("Done", Run(1, "delete", half));
            _cluster.Pass(1000);
        }
        Assert.All(keys, key => Assert.Null(_cluster.Read(2, key)));

        // Tombstones stay while a member is down, so absent keys use up the reserve.
        Assert.Contains(
            Enumerable.Range(0, 100),
            i => Run(1, "delete", "a", $"absent {i}".PadRight(16_000)) == nameof(RegisterFailure.NoMemory));
    }

    [Checklist("30")]
    [Fact]
    public void A_full_disk_takes_deletions_of_several_keys_until_its_reserve_is_used()
    {
        _cluster = new TestCluster(1);
        string[] keys = [.. Enumerable.Range(0, 90).Select(static i => $"{i}")];
        Array.ForEach(keys, key => _cluster.Change(1, key, "big 200000"));
        _cluster.Change(1, "a", "set x");
        _cluster.FillDisk(1);
        for (var i = 0; _cluster[1].DiskTrouble?.Contains("segment", StringComparison.Ordinal) != true; i++)
        {
            _cluster.Change(1, $"filler {i}", "big 10000");
            _cluster.Pass(2);
        }
        Assert.Equal(nameof(RegisterFailure.NoSpace), Run(1, "delete", keys));
        Assert.Equal(nameof(RegisterFailure.NoSpace), Run(1, "set y", Keys));
        Assert.Equal("Done", Run(1, "delete", Keys));
        Assert.Null(_cluster.Read(1, "a"));
        Assert.All(keys, key => Assert.Equal("1", _cluster.Change(1, key, "delete")));
    }

    [Checklist("44")]
    [Fact]
    public void Cut_and_changed_steps_and_records_never_throw_and_cut_steps_are_refused()
    {
        var id = new Ballot(7, new NodeId(1), 1);
        var write = TransactionCodec.Encode(new ChangeResult { Payload = "x"u8.ToArray() }, 1);
        var step = TransactionCodec.Encode(new TransactionStep(StepKind.Stage, id, Data: write), waits: false);
        var state = new ByteWriter();
        TransactionCodec.Write(state, new TransactionState(
            new Intent(id, Value.FromText("a"), write), [new(id, TransactionCodec.EncodeLists(BytesOf(Keys)))]));
        Assert.Equal([step.Length], Enumerable.Range(0, step.Length + 1)
            .Where(length => TransactionCodec.TryRead(step[..length], out TransactionStep _)));
        foreach (var bytes in new[] { step, state.Memory, TransactionCodec.EncodeLists(BytesOf(Keys)).Bytes })
        {
            for (var bit = 0; bit < 8 * bytes.Length; bit++)
            {
                var changed = bytes.ToArray();
                changed[bit / 8] ^= (byte)(1 << (bit % 8));
                TransactionCodec.TryRead(changed, out TransactionStep _);
                TransactionCodec.TryRead(changed, out TransactionState _);
                TransactionCodec.ReadKeys(changed, out _);
                TransactionCodec.ReadObstacle(changed);
                Assert.InRange(TransactionCodec.ReadReply(changed).Answer, StepAnswer.Done, StepAnswer.Unknown);
            }
        }
    }

    [Fact]
    public void No_intent_is_written_where_the_host_allows_none()
    {
        _cluster.AllowsTransactions = false;
        Assert.Equal(nameof(RegisterFailure.NotServing), Run(1, "set x", Keys));
        Assert.Equal(0, _cluster[1].Count);
    }

    private static ReadOnlyMemory<byte>[] BytesOf(IEnumerable<string> texts) =>
        [.. texts.Select(Encoding.UTF8.GetBytes)];

    private bool IsUnfinished(int node) => Array.Exists(BytesOf(Keys), key =>
        !RegisterContent.TransactionsOf(_cluster[node].Table.Find(key.Span).AcceptedValue).IsEmpty);

    private bool IsInDoubt(int node, string key) =>
        RegisterContent.TransactionsOf(_cluster[node].Table.Find(Encoding.UTF8.GetBytes(key)).AcceptedValue).IsInDoubt;

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_traced_copy_has_whole_transactions_at_any_step(int killed)
    {
        foreach (var (before, between) in Enumerable.Range(0, 12).Select(static i => (i, i % 4 * 9)))
        {
            _cluster = new TestCluster(3, Options);
            _cluster.Change(1, "a", "get");
            var (trace, copy) = (new TransactionTrace(), new SortedDictionary<string, string?>(StringComparer.Ordinal));
            Begin(2, "append x", Keys);
            _cluster.Pass(before);
            Report(trace);
            copy["a"] = _cluster.Read(1, "a");
            Begin(2, "append y", Keys);
            _cluster.Pass(between);
            if (killed != 0)
            {
                _cluster.Kill(killed);
            }
            for (List<string> keys = ["b", "c"]; keys.Count > 0; keys = Report(trace))
            {
                keys.ForEach(key => copy[key] = _cluster.Read(1, key));
            }
            Assert.False(trace.IsBroken);
            Assert.Single(copy.Values.Distinct());
        }
    }

    [Fact]
    public void A_pause_delays_only_transactions_and_ends_by_itself()
    {
        _cluster.Change(1, "a", "get");
        var trace = new TransactionTrace();
        Report(trace, TraceStep.Pause);
        var (request, began) = (Begin(2, "set x", Keys), _cluster.Now);
        Assert.Equal("y", _cluster.Change(2, "a", "append y"));
        while (request.Result is null)
        {
            Report(trace, TraceStep.Pause);
            _cluster.Pass(50);
        }
        Assert.Equal("Done", request.Result);
        Assert.InRange((_cluster.Now - began).TotalSeconds, 1.5, 2.5);
    }

    [Fact]
    public void A_trace_breaks_when_a_quorum_has_lost_its_notes_or_the_members_change()
    {
        _cluster.Change(1, "a", "get");
        var trace = new TransactionTrace();
        Report(trace);
        foreach (var node in new[] { 2, 3 })
        {
            _cluster.Restart(node);
            _cluster.Pass(300);
            Report(trace);
            Report(trace);
            Assert.Equal(node == 3, trace.IsBroken);
        }
        Report(trace = new TransactionTrace());
        _cluster.ChangeMembers(1, 2);
        Report(trace);
        Assert.True(trace.IsBroken);
    }

    private List<string> Report(TransactionTrace trace, TraceStep step = TraceStep.Report)
    {
        var request = new Trace(trace, step);
        _cluster[1].Submit(request);
        _cluster.Run(() => request.Keys is not null);
        return request.Keys!;
    }

    private Changes Begin(int node, string change, params string[] keys)
    {
        var request = new Changes(change, keys);
        _cluster[node].Submit(request);
        return request;
    }

    private string? Run(int node, string change, params string[] keys)
    {
        var request = Begin(node, change, keys);
        _cluster.Run(() => request.Result is not null);
        return request.Result;
    }

    private string? Read(int node, params string[] keys)
    {
        var request = new Snapshot(keys);
        _cluster[node].Submit(request);
        _cluster.Run(() => request.Result is not null);
        return request.Result;
    }

    private sealed class Changes(string change, string[] keys)
        : ChangesRequest(BytesOf(keys), BytesOf(keys.Select(_ => change)))
    {
        public string? Result { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted) => Result = "Done";

        public override void Fail(RegisterFailure failure) => Result = failure.ToString();
    }

    private sealed class Trace(TransactionTrace trace, TraceStep step) : TraceRequest(trace, step)
    {
        public List<string>? Keys { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
            Keys = [.. keys.Select(static key => Encoding.UTF8.GetString(key.Span))];

        public override void Fail(RegisterFailure failure) => Assert.Fail(failure.ToString());
    }

    /// <summary>Its result is the versions.</summary>
    private sealed class Snapshot(params string[] keys) : ComputeRequest(BytesOf(keys))
    {
        private string? _versions;

        public string? Result { get; private set; }

        public override bool IsReadOnly => true;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
        {
            _versions = string.Join(' ', states.Select(static state => state.Version));
            return null;
        }

        public override void Done() => Result = _versions;

        public override void Fail(RegisterFailure failure) => Assert.Fail(failure.ToString());
    }
}
