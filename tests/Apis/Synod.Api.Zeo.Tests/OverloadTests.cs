using Synod.Api.Zeo.Connections;
using Synod.Node.Limits;
using static Synod.Testing.ManualTimers;

namespace Synod.Api.Zeo.Tests;

/// <summary>When memory is short, healthy clients wait and stalled clients are disconnected.</summary>
public sealed class OverloadTests : IAsyncLifetime
{
    private const int MiB = 1024 * 1024;
    private const ulong Late = 1UL << 62;
    private const int StallSeconds = 100;

    /// <summary>Answers are short of memory at 6 MiB and full at 8 MiB. Each budget for messages has 1.5 MiB.</summary>
    private readonly ClientMemory _memory = new(48 * MiB);
    private readonly ManualTimers _timers = new();
    private readonly ServerUnderTest _server;

    public OverloadTests() => _server = new() { Databases = 1, Memory = _memory, Time = _timers };

    private long UnsentBytes => _memory.Answers.Bytes;

    public ValueTask InitializeAsync() => _server.InitializeAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public void A_record_above_all_budgets_is_stored_and_loaded()
    {
        using var client = Connect();
        var data = string.Join(' ', Enumerable.Range(0, 1_500_000));
        var tid = client.Commit(1, (1, 0, data));
        Assert.Equal($"['{data}', #{tid}, nil]", client.Ask("loadBefore", 1UL, Late));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public async Task Pipelined_loads_wait_for_their_reader_and_keep_their_order()
    {
        using TestClient client = Connect(), other = Connect();
        var records = Enumerable.Range(1, 40).Select(i => (Oid: (ulong)i, 0UL, Data: i + Data(MiB / 2))).ToArray();
        var tid = client.Commit(1, records);
        Array.ForEach(records, record => client.Call("loadSerial", record.Oid, tid));
        await UntilAsync(() => _memory.Answers.IsShort);
        other.Commit(1, (100, 0, "x"));
        Assert.InRange(UnsentBytes, 0, 7 * MiB);
        Array.ForEach(records, record => Assert.Equal($"'{record.Data}'", client.Answer()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public async Task A_stalled_reader_is_disconnected_instead_of_a_healthy_one()
    {
        using TestClient healthy = Connect(), stalled = Connect();
        healthy.Commit(1, (1, 0, Data(15 * MiB / 2)), (2, 0, Data(5 * MiB)));
        stalled.Call("loadBefore", 1UL, Late);
        await UntilAsync(() => _memory.Answers.IsShort);
        Assert.True(healthy.Ask("loadBefore", 2UL, Late).Length > 5 * MiB);
        await UntilAsync(() => UnsentBytes < 8 * MiB && _timers.Periodic == 1);
        _timers.Pass(StallSeconds);
        stalled.ReadToEnd();
        Assert.Equal("nil", healthy.Ask("ping"));
        await UntilAsync(() => UnsentBytes == 0);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public async Task At_the_limit_long_reads_wait_and_commits_go_on()
    {
        using TestClient writer = Connect(), stalled = Connect(), reader = Connect();
        writer.Commit(1, (1, 0, Data(9 * MiB)));
        stalled.Call("loadBefore", 1UL, Late);
        await UntilAsync(() => _memory.Answers.IsFull && _timers.Periodic == 1);
        writer.Call("history", 1UL, 1);
        reader.Call("loadBefore", 1UL, Late);
        reader.Commit(1, (2, 0, "x"));
        Assert.InRange(UnsentBytes, 0, 10 * MiB);
        _timers.Pass(StallSeconds);
        Assert.True(reader.Answer().Length > 9 * MiB);
        Assert.StartsWith("[{", writer.Answer(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public async Task At_the_limit_a_new_client_gets_short_answers()
    {
        using var stalled = Connect();
        var data = Data(15_000);
        var tid = stalled.Commit(1, (1, 0, Data(20 * MiB)), (2, 0, data));
        stalled.Call("loadBefore", 1UL, Late);
        await UntilAsync(() => _memory.Answers.IsFull && _timers.Periodic == 1);
        using var client = Connect();
        Assert.Equal("nil", client.Ask("ping"));
        Assert.Equal($"#{tid}", client.Ask("lastTransaction"));
        Assert.Equal($"#{tid}", client.Ask("getTid", 2UL));
        Assert.StartsWith("{length: 2", client.Ask("get_info"), StringComparison.Ordinal);
        Assert.Equal($"'{data}'", client.Ask("loadSerial", 2UL, tid));
        // The client has a backlog in between.
        var loads = Enumerable.Range(0, 100).ToList();
        loads.ForEach(_ => client.Call("loadBefore", 2UL, Late));
        loads.ForEach(_ => Assert.Equal($"['{data}', #{tid}, nil]", client.Answer()));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1, 500_000)]
    [InlineData(3_000, 1)]
    [Checklist("30")]
    public void Open_transactions_share_a_budget_and_small_ones_go_on(int objects, int bytes)
    {
        var clients = Enumerable.Range(0, 10).Select(_ => Connect()).ToList();
        var oid = 1UL;
        (ulong, ulong, string)[] Records() => [.. Enumerable.Range(0, objects).Select(_ => (++oid, 0UL, Data(bytes)))];
        var votes = clients.ConvertAll(client =>
        {
            client.Store(1, Records());
            return client.Ask("vote", 1);
        });
        Assert.Equal("[]", votes[0]);
        Assert.Contains("open transactions are at their memory limit", votes[^1], StringComparison.Ordinal);
        using var other = Connect();
        other.Commit(1, (1, 0, "x"));
        // An abort and a commit each return their memory.
        clients.ForEach(client => client.Ask("tpc_abort", 1));
        clients.ForEach(client => client.Commit(2, Records()));
        clients.ForEach(client => client.Dispose());
    }

    /// <summary>The metrics of the releases have this share.</summary>
    [Fact]
    public void Answers_above_the_limit_show_in_the_share_for_short_answers()
    {
        var ledger = new MemoryLedger();
        new ClientMemory(48 * MiB, ledger).Answers.Take(9 * MiB);
        var share = ledger.Claim("zeo", "short_answers", 0, 0);
        Assert.Equal((4L * MiB, (long?)MiB), (share.BytesMax, share.Used?.Invoke()));
    }

    [Fact]
    public void The_removal_of_an_iterator_does_not_overtake_a_waiting_read()
    {
        using var client = Connect();
        var tid = client.Commit(1, (1, 0, "x"));
        Assert.Equal("0", client.Ask("iterator_start", tid, null));
        int[] iterators = [0];
        _memory.Answers.Take(9 * MiB);
        client.Call("iterator_next", 0);
        client.Tell("iterator_gc", iterators);
        client.Call("iterator_record_next", 0);
        client.Commit(2, (2, 0, "x"));
        _memory.Answers.Return(9 * MiB);
        Assert.StartsWith($"[#{tid}", client.Answer(), StringComparison.Ordinal);
        Assert.Contains("the iterator has ended", client.Answer(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_record_is_loaded_only_by_the_thread_that_answers_queries()
    {
        using var client = Connect();
        client.Commit(1, (1, 0, Data(5 * MiB)));
        client.Ask("ping");
        await UntilAsync(() => UnsentBytes == 0);
        var hold = new TaskCompletionSource();
        _server.HoldQueries(hold.Task);
        try
        {
            client.Call("loadBefore", 1UL, Late);
            Assert.Equal("nil", client.Ask("tpc_abort", 2)); // The connection's thread answers this call.
        }
        finally
        {
            hold.SetResult();
        }
        Assert.True(client.Answer().Length > 5 * MiB);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public async Task A_client_may_write_before_it_reads_while_there_is_memory()
    {
        using var client = Connect();
        client.Commit(1, (1, 0, Data(2 * MiB)));
        client.Call("loadBefore", 1UL, Late);
        await UntilAsync(() => UnsentBytes > MiB);
        _timers.Pass(StallSeconds);
        client.Store(2, (2, 0, Data(5 * MiB)));
        Assert.True(client.Answer().Length > 2 * MiB);
        Assert.Equal("[]", client.Ask("vote", 2));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public async Task An_incomplete_message_loses_its_memory_when_another_one_waits()
    {
        using TestClient stalled = Connect(), waiting = Connect(), other = Connect();
        stalled.WriteIncomplete(5 * MiB);
        _timers.Pass(StallSeconds);
        var commit = Task.Run(() => waiting.Commit(1, (1, 0, Data(5 * MiB))));
        await UntilAsync(() => _memory.BudgetFor(5 * MiB)!.HasWaiters);
        other.Commit(1, (2, 0, Data(MiB)));
        _timers.Pass(StallSeconds);
        stalled.ReadToEnd();
        await commit;
    }

    [Fact]
    [Checklist("30")]
    public async Task A_client_that_does_not_register_is_disconnected()
    {
        using TestClient registered = Connect(), stranger = new(_server);
        await UntilAsync(() => _timers.Count == 1);
        _timers.Pass(StallSeconds);
        stranger.ReadToEnd();
        Assert.Equal("nil", registered.Ask("ping"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public void A_command_does_not_wait_for_all_pipelined_scans()
    {
        const int Scans = 500;
        using var client = Connect();
        var tid = client.Commit(1, (1, 0, "x"));
        // With so many objects, each scan takes long and its answer is nil.
        client.Commit(2, [.. Enumerable.Range(2, 49_000).Select(static oid => ((ulong)oid, 0UL, "x"))]);
        client.Commit(3, [.. Enumerable.Range(50_000, 2_000).Select(static oid => ((ulong)oid, 0UL, "x"))]);
        for (var i = 0; i < Scans; i++)
        {
            client.Call("getInvalidations", tid);
        }
        client.Call("new_oids");
        Assert.Contains(Enumerable.Range(0, Scans), _ => client.Answer() != "nil");
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public void A_record_above_the_limit_returns_the_memory_of_its_transaction()
    {
        using var client = Connect();
        client.Store(1, [.. Enumerable.Range(1, 10_000).Select(static oid => ((ulong)oid, 0UL, "x"))]);
        client.Write(new byte[65 * MiB]);
        Assert.Contains("exceeds the limit", client.Ask("vote", 1), StringComparison.Ordinal);
        Assert.True(_memory.Transactions.TryChange(0, 9 * MiB));
    }

    [Fact]
    public async Task A_load_passes_a_vote_that_waits_for_its_turn()
    {
        using var client = Connect();
        var tid = client.Commit(1, (1, 0, "x"));
        using (await _server.Window.ReserveAsync(MiB, default))
        {
            client.Store(2, (2, 0, Data(20_000)));
            client.Call("vote", 2);
            Assert.Equal($"['x', #{tid}, nil]", client.Ask("loadBefore", 1UL, Late));
            Assert.Equal("nil", client.Ask("ping"));
        }
        Assert.Equal("[]", client.Answer());
    }

    private static string Data(int bytes) => new('x', bytes);

    private TestClient Connect() => new(_server, "t1");
}
