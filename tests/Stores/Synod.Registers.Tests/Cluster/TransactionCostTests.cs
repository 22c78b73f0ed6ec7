using Synod.Paxos;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Transactions cause no attempts, rounds and turns that they do not need.</summary>
public sealed class TransactionCostTests
{
    private readonly TestCluster _cluster = new(3, new RegisterOptions
    {
        PayloadBytesMax = 1000,
        RemoveAfter = TimeSpan.FromMilliseconds(20),
        CatchUpEvery = TimeSpan.FromHours(1),
        WaitingTombstonesMax = 1,
    });

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    [InlineData("c")]
    public void A_failure_in_any_register_is_reported_without_a_further_attempt(string full)
    {
        _cluster.Change(1, full, "big 1000");
        var request = new TestChanges("append x", "a", "b", "c");
        var rounds = _cluster[1].Counters.Rounds;

        _cluster[1].Submit(request);
        _cluster.Run(() => request.HasEnded, stepsMax: 100);

        Assert.Equal(RegisterFailure.TooLarge, request.Failure);
        Assert.InRange(_cluster[1].Counters.Rounds - rounds, 1, request.Keys.Count);
    }

    [Fact]
    public void An_old_horizon_does_not_make_a_read_lock_its_registers()
    {
        _cluster.Kill(3);
        _cluster.Change(1, "a", "set x");
        _cluster.Change(1, "b", "set x");
        _cluster.Change(1, "b", "delete");
        _cluster.Run(() => _cluster[1].Count + _cluster[2].Count == 2);
        _cluster.Pass(100);
        var (read, rounds) = (new Snapshot(), _cluster[1].Counters.Rounds);

        _cluster[1].Submit(read);
        _cluster.Run(() => read.HasEnded);

        Assert.Equal(rounds, _cluster[1].Counters.Rounds);
    }

    [Fact]
    public void A_node_rests_after_its_transactions()
    {
        _cluster[1].Submit(new TestChanges("set x", "a", "b"));

        _cluster.Pass(200);

        Assert.True(_cluster[1].Turn(_cluster.Now) > _cluster.Now);
    }

    /// <summary>A single node has no peers whose packets would wake it.</summary>
    [Fact]
    public void A_transaction_that_waits_for_a_pause_asks_for_a_turn_at_its_end()
    {
        var cluster = new TestCluster(1);
        var request = new TestChanges("set x", "a", "b");
        cluster.Change(1, "a", "get");
        cluster[1].Submit(new Pause());
        cluster.Pass(20);
        cluster[1].Submit(request);
        cluster.Pass(1950); // The pause ends after two seconds, and no other timer is due until then.

        var due = cluster[1].Turn(cluster.Now);
        Assert.False(request.HasEnded);
        cluster.Run(() => request.HasEnded);

        Assert.True(due <= cluster.Now);
    }

    private sealed class Pause() : TraceRequest(new TransactionTrace(), TraceStep.Pause)
    {
        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys) => Assert.Empty(keys);

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");
    }

    private sealed class Snapshot() : ComputeRequest([Value.FromText("a").Bytes, Value.FromText("b").Bytes])
    {
        public bool HasEnded { get; private set; }

        public override bool IsReadOnly => true;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states) => null;

        public override void Done() => HasEnded = true;

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");
    }
}
