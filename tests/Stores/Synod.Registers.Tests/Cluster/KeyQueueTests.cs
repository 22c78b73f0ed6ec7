using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Queues;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Node 3 is far from the others, and they keep changing a key.</summary>
public sealed class KeyQueueTests
{
    private const int Distance = 40;
    private const int RoundTrip = 2 * Distance;

    private readonly TestCluster _cluster = new();
    private readonly TestChange?[] _near = new TestChange?[2];

    /// <summary>Its hash alone would make node 3 its owner.</summary>
    private readonly string _key = Enumerable.Range(0, 100).Select(static i => $"key{i}").First(static key =>
        new uint[] { 1, 2, 3 }.MaxBy(
            node => KeyOwners.WeightOf(new NodeId(node), KeyHash.Of(Value.FromText(key).Span))) == 3);

    public KeyQueueTests()
    {
        _cluster.Network.PlaceAt(0, 0, Distance);
        _cluster.Pass(RoundTrip); // The standings arrive.
    }

    [Fact]
    public void A_distant_node_owns_no_key()
    {
        Compete(5 * RoundTrip);
        var before = _cluster[1].Counters.Changes;

        Compete(RoundTrip);

        Assert.InRange(_cluster[1].Counters.Changes - before, 5, long.MaxValue);
    }

    [Theory]
    [InlineData("set far")]
    [InlineData("get")]
    public void The_first_change_of_a_node_gets_a_turn_and_the_next_one_is_forwarded(string change)
    {
        Compete(2 * RoundTrip);
        Assert.InRange(RoundTripsOf(_cluster.Begin(3, _key, change)), 1, 5);
        Assert.InRange(RoundTripsOf(_cluster.Begin(3, _key, change)), 1, 1.5);
    }

    [Fact]
    public void A_distant_read_does_not_stop_the_writers()
    {
        Compete(2 * RoundTrip);
        for (var reads = 0; reads < 10; reads++)
        {
            var read = new TestRead(_key);
            _cluster[3].Submit(read);
            Compete(3 * RoundTrip);
            Assert.NotNull(read.State);
        }

        Assert.Equal(0, _cluster[3].Counters.Rounds);
    }

    [Fact]
    public void A_node_that_freezes_in_its_turn_loses_it()
    {
        Compete(2 * RoundTrip);
        _cluster.Begin(3, _key, "set far");
        Compete(7 * RoundTrip / 4);
        _cluster.Network.Isolate(new NodeId(3), silently: true);

        Assert.InRange(RoundTripsOf(_cluster.Begin(1, _key, "set near")), 1, 3);
    }

    [Fact]
    public void Before_the_gate_opens_no_node_sends_a_new_message()
    {
        Assert.True(SendsNewMessages(new TestCluster()));
        Assert.False(SendsNewMessages(new TestCluster { IsGateOpen = false }));
    }

    [Fact]
    public void The_work_for_a_transaction_does_not_grow_with_the_waiting_ones()
    {
        Assert.InRange(StepsPerTransaction(waiting: 180), 1, 1.2 * StepsPerTransaction(waiting: 30));

        static double StepsPerTransaction(int waiting)
        {
            var cluster = new TestCluster();
            var all = Enumerable.Range(0, waiting).Select(static _ => new TestChanges("append x", "a", "b")).ToList();
            foreach (var (index, transaction) in all.Index())
            {
                cluster[1 + (index % 3)].Submit(transaction);
            }

            cluster.Run(() => all.TrueForAll(static each => each.HasEnded));
            Assert.All(all, static each => Assert.Null(each.Failure));
            return Enumerable.Range(1, 3).Sum(node => cluster[node].Counters.Forwarded) / (double)waiting;
        }
    }

    [Fact]
    public void Transactions_that_wait_too_long_fail_as_busy()
    {
        var all = Enumerable.Range(0, 30)
            .Select(static _ => new TestChanges("append x", "a", "b") { Patience = TimeSpan.FromSeconds(2) }).ToList();
        all.ForEach(_cluster[3].Submit);

        _cluster.Run(() => all.TrueForAll(static each => each.HasEnded));

        Assert.Equal([null, RegisterFailure.TooManyRequests], all.Select(static each => each.Failure).Distinct());
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_transaction_that_its_caller_has_queued_goes_before_younger_ones(int node)
    {
        var cluster = new TestCluster();
        List<TestChange> rivals = [.. Enumerable.Range(1, 3).Select(at => cluster.Begin(at, "a", "set "))];
        cluster.Run(() => rivals.TrueForAll(static each => each.HasEnded)); // Only a contended key has a queue.
        var holder = new TestComputation(isReadOnly: false, "a") { IsBusy = true };
        var younger = new TestChanges("append younger", "a", "b");
        var older = new TestChanges("append older,", "a", "b") { Waited = TimeSpan.FromMilliseconds(500) };
        foreach (var (at, request) in new (int, RegisterRequest)[] { (1, holder), (2, younger), (node, older) })
        {
            cluster[at].Submit(request);
            cluster.Pass(120);
        }

        holder.IsBusy = false;
        cluster.Run(() => younger.HasEnded && older.HasEnded);

        Assert.Equal("older,younger", cluster.Read(1, "a"));
    }

    /// <summary>The last release refuses a packet with a kind of message that it does not know.</summary>
    private bool SendsNewMessages(TestCluster cluster)
    {
        var isSent = false;
        cluster.Network.PlaceAt(0, 0, Distance);
        cluster.Network.Passes = (_, _, packet) =>
        {
            var reader = new ByteReader(packet);
            Messages.RegisterPacketHeader.Read(ref reader);
            isSent |= (Messages.MessageKind)reader.U8() >= Messages.MessageKind.Standing;
            return true;
        };
        for (var step = 0; step < 10 * RoundTrip; step++)
        {
            cluster.Begin(1 + (step % 3), _key, "set x");
            cluster[1 + (step % 3)].Submit(new TestRead(_key));
            cluster.Step();
        }

        return isSent;
    }

    private double RoundTripsOf(TestChange change)
    {
        var began = _cluster.Now;
        while (!change.HasEnded)
        {
            Compete(1);
        }

        Assert.Null(change.Failure);
        return (_cluster.Now - began).TotalMilliseconds / RoundTrip;
    }

    private void Compete(int milliseconds)
    {
        for (; milliseconds > 0; milliseconds--)
        {
            for (var i = 0; i < _near.Length; i++)
            {
                _near[i] = _near[i] is { HasEnded: false } open ? open : _cluster.Begin(i + 1, _key, "set near");
            }

            _cluster.Step();
        }
    }
}
