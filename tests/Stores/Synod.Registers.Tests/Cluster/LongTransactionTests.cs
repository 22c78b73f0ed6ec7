using System.Text;
using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A transaction on many long values runs in slices. The work is counted in the bytes of one turn.</summary>
public sealed class LongTransactionTests
{
    private const int ValueBytes = 10_000;
    private const int WindowBytes = 8 * ValueBytes;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 200).Select(static number => $"{number:D3}")];

    /// <summary>The tests see the written values in the packets, so no value travels as a patch.</summary>
    private readonly TestCluster _cluster =
        new(3, new RegisterOptions { StepBytesMax = WindowBytes, ShortValueBytesMax = int.MaxValue });

    /// <summary>By sender and turn: the bytes for node 3.</summary>
    private readonly Dictionary<(NodeId, Instant), int> _sent = [];

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true, "delete", null)]
    [InlineData(true, "big 9000", 9000)]
    [InlineData(false, "big 10000", 10_000)]
    public void No_turn_writes_much_more_than_a_window_and_other_clients_go_on(bool exist, string change, int? length)
    {
        Prepare(exist);
        var request = new Changes(change);
        _cluster[1].Submit(request);
        var others = 0;
        for (; request.Result is null; others++)
        {
            _cluster.Change(1, "other", "set x");
        }

        Assert.Equal("Done", request.Result);
        Assert.InRange(others, 10, int.MaxValue);
        Assert.All(Keys, key => Assert.Equal(length, _cluster.Read(2, key)?.Length));
        Assert.InRange(_sent.Values.Max(), WindowBytes / 2, 3 * WindowBytes);
    }

    [Fact]
    public void The_window_also_holds_if_only_later_changes_create_long_values()
    {
        Prepare(exist: false);
        var request = new Changes($"big {ValueBytes}", first: "set x");
        _cluster[1].Submit(request);
        _cluster.Run(() => request.Result is not null);
        Assert.Equal("Done", request.Result);
        Assert.InRange(_sent.Values.Max(), WindowBytes / 2, 3 * WindowBytes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_heavy_changes_run_one_at_a_time(bool areHeavy)
    {
        Prepare(exist: false);
        var request = new Changes("set x") { AreHeavy = areHeavy };
        _cluster[1].Submit(request);
        _cluster.Run(() => request.Result is not null);
        Assert.Equal("Done", request.Result);
        var turns = _sent.Count(static each => each.Key.Item1.Number == 1);
        Assert.Equal(areHeavy, turns >= Keys.Length);
    }

    [Fact]
    public void Changes_that_wait_for_a_quorum_do_not_copy_their_long_values_again_and_again()
    {
        Prepare(exist: true);
        _cluster.StalledDisks.UnionWith([1, 2, 3]);
        Array.ForEach(Keys, key => _cluster.Begin(1, key, "big 9000"));
        var before = GC.GetAllocatedBytesForCurrentThread();
        _cluster.Pass(500);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20L * Keys.Length * ValueBytes);
    }

    [Fact]
    public void Changes_with_one_window_run_in_their_order_and_a_few_at_a_time()
    {
        Prepare(exist: true);
        RunWithOneWindow(Keys);
        Assert.All(Keys, key => Assert.Equal(9000, _cluster.Read(2, key)?.Length));
        Assert.InRange(_sent.Values.Max(), WindowBytes / 2, 3 * WindowBytes);
    }

    [Fact]
    public void Changes_with_one_window_wait_for_a_missing_quorum_only_once()
    {
        Prepare(exist: true);
        _cluster.Kill(2);
        _cluster.Kill(3);
        var began = _cluster.Now;
        Assert.Equal(RegisterFailure.NoQuorum, RunWithOneWindow(Keys[..30])[^1].Failure);
        Assert.InRange(_cluster.Now - began, TimeSpan.Zero, new RegisterOptions().RequestTimeout * 1.5);
        Assert.Equal(0, _cluster[1].RequestsInProgress);
    }

    [Fact]
    public void A_recovery_has_the_same_window()
    {
        Prepare(exist: true);
        var request = new Changes("big 9000");
        _cluster[1].Submit(request);
        _cluster.Run(() => request.Result is not null);
        _cluster.Kill(1);

        Assert.Equal(9000, _cluster.Read(2, Keys[^1])?.Length);
        _cluster.Pass(500);
        Assert.InRange(_cluster[2].Counters.Rounds, Keys.Length / 2, long.MaxValue);
        Assert.InRange(_sent.Values.Max(), WindowBytes / 2, 3 * WindowBytes);
    }

    /// <summary>Each window needs a round trip, so the locks take longer than one request may last.</summary>
    [Theory]
    [InlineData(true, "delete")]
    [InlineData(false, "big 10000")]
    public void The_slices_do_not_make_a_transaction_time_out_on_a_long_link(bool exist, string change)
    {
        Prepare(exist);
        _cluster.Network.Delay = static () => 150;
        _cluster.Network.Measured = static (_, _) => new LinkDelay(TimeSpan.FromMilliseconds(300), default, default);
        var request = new Changes(change);
        _cluster[1].Submit(request);
        _cluster.Run(() => request.Result is not null);
        Assert.Equal("Done", request.Result);
    }

    /// <summary>A waiting request aborts the transaction in its way, which then begins again.</summary>
    [Fact]
    public void Writers_with_little_patience_let_a_transaction_of_two_seconds_commit()
    {
        Prepare(exist: true);
        _cluster.Network.Delay = static () => 20;
        var request = new Changes("big 9000");
        _cluster[1].Submit(request);
        while (request.Result is null)
        {
            var write = new TestChange(Keys[0], "add x") { Patience = TimeSpan.FromSeconds(2.5) };
            _cluster[2].Submit(write);
            _cluster.Run(() => write.HasEnded || request.Result is not null);
        }

        Assert.Equal("Done", request.Result);
    }

    private static ReadOnlyMemory<byte>[] BytesOf(IEnumerable<string> texts) =>
        [.. texts.Select(static text => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(text))];

    private TestChange[] RunWithOneWindow(string[] keys)
    {
        var returned = 0;
        var window = new ChangeWindow(() => returned++);
        var changes = Array.ConvertAll(keys, key => new TestChange(key, "big 9000", window));
        for (ChangeRequest[] next = changes; next.Length > 0; (next, returned) = (window.Restart(), 0))
        {
            Assert.Equal(changes[^next.Length..], next);
            Array.ForEach(next, _cluster[1].Submit);
            _cluster.Run(() => changes.Count(static change => change.HasEnded) + returned == changes.Length);
        }
        return changes;
    }

    private void Prepare(bool exist)
    {
        foreach (var key in exist ? Keys : [])
        {
            _cluster.Change(1, key, $"big {ValueBytes}");
        }
        _cluster.Network.Passes = (from, to, packet) =>
        {
            var turn = (from, _cluster.Now);
            _sent[turn] = _sent.GetValueOrDefault(turn) + (to.Number == 3 ? packet.Length : 0);
            return true;
        };
    }

    private sealed class Changes(string change, string? first = null) : ChangesRequest(
        BytesOf(LongTransactionTests.Keys),
        BytesOf(LongTransactionTests.Keys.Select((_, i) => i == 0 ? first ?? change : change)))
    {
        public bool AreHeavy { get; init; }

        public string? Result { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted) => Result = "Done";

        public override void Fail(RegisterFailure failure) => Result = failure.ToString();

        internal override int LengthCreatedBy(ReadOnlySpan<byte> change) =>
            first is not null && change.StartsWith("big"u8) ? ValueBytes : 0;

        internal override bool IsHeavy(ReadOnlySpan<byte> change) => AreHeavy;
    }
}
