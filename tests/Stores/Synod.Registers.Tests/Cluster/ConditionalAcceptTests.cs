using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>With three voters, one message carries both phases (decision 0010).</summary>
public sealed class ConditionalAcceptTests
{
    private const int DelaySteps = 20;

    private static readonly NodeId First = new(1);

    private readonly TestCluster _cluster = new();

    // The first change of a node waits for its ballot mark, so it runs the phases separately.
    public ConditionalAcceptTests() => _cluster.Change(1, "mark", "set a");

    private RegisterCounters Counters => _cluster[1].Counters;

    [Fact]
    public void The_first_change_of_a_register_needs_one_round_trip() => Assert.Equal(1, RoundTripsOfChange());

    [Fact]
    public void A_register_that_another_node_changed_long_ago_needs_one_round_trip()
    {
        var keys = ChangeThroughAllNodes();
        _cluster.Pass(milliseconds: 2000);
        Assert.All(keys, key => Assert.Equal(1, RoundTripsOfChange(key)));
    }

    [Fact]
    public void A_register_that_another_node_has_just_changed_goes_to_its_preferred_node()
    {
        ChangeThroughAllNodes().ForEach(key => _cluster.Change(1, key, "append b"));
        Assert.NotEqual(0, Counters.Forwarded);
    }

    [Fact]
    public void A_silent_peer_adds_no_round_trip()
    {
        _cluster.Network.Isolate(new NodeId(3), silently: true);
        Assert.Equal(1, RoundTripsOfChange());
    }

    [Fact]
    public void The_proposer_syncs_while_its_peer_does()
    {
        _cluster.StalledDisks.UnionWith([2, 3]);
        var change = _cluster.Begin(1, "key", "set a");
        _cluster.Pass(milliseconds: 10);
        Assert.False(change.HasEnded);
        _cluster.StalledDisks.SymmetricExceptWith([1, 2]);
        _cluster.Pass(milliseconds: 10);
        Assert.Equal("a", change.Outcome);
    }

    [Fact]
    public void A_proposer_that_has_missed_a_change_does_not_overwrite_it()
    {
        MissChange();
        Assert.Equal("ab", _cluster.Change(1, "key", "append b"));
        Assert.Equal(1, Counters.Refusals);
    }

    [Fact]
    public void A_proposer_that_has_missed_a_change_does_not_wait_for_a_silent_peer()
    {
        MissChange();
        _cluster.Network.Isolate(new NodeId(3), silently: true);
        var began = _cluster.Now;
        Assert.Equal("ab", _cluster.Change(1, "key", "append b"));
        Assert.True(_cluster.Now - began < new RegisterOptions().RefusalPatience);
    }

    [Fact]
    public void The_proposer_does_not_accept_its_value_before_a_peer_confirms_the_condition()
    {
        MissChange();
        _cluster.Network.Passes = static (from, _, _) => from != First;
        var change = _cluster.Begin(1, "key", "append b");
        _cluster.Run(() => change.HasEnded);
        Assert.Equal(RegisterFailure.Unknown, change.Failure);
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Kill(3);
        Assert.Equal("a", _cluster.Read(1, "key"));
    }

    [Checklist("6")]
    [Fact]
    public void A_value_that_is_not_durable_is_no_basis()
    {
        _cluster.StalledDisks.Add(1);
        _cluster.Change(2, "key", "set a");
        Assert.Equal("ab", _cluster.Change(1, "key", "append b"));
        Assert.Equal(0, Counters.ConditionalAccepts);
    }

    [Fact]
    public void A_repeated_Accept_keeps_its_condition()
    {
        MissChange();
        var (change, _) = BeginWithLostAccept();
        _cluster.Run(() => change.HasEnded);
        Assert.Equal("ab", change.Outcome);
    }

    [Fact]
    public void The_confirmation_of_an_earlier_ballot_does_not_remove_the_condition()
    {
        MissChange();
        var (change, accept) = BeginWithLostAccept();
        var reader = new ByteReader(accept[(RegisterPacketHeader.Length + 1)..]);
        var packet = new ByteWriter();
        new RegisterPacketHeader(_cluster.Configuration.Number, 1).Write(packet);
        packet.U8((byte)MessageKind.ConditionHolds);
        packet.U64(reader.U64()); // The ticket.
        packet.U64(reader.U64() - 1);
        _cluster.Network.Forge(new NodeId(2), First, packet.Span);
        _cluster.Run(() => change.HasEnded);
        Assert.Equal("ab", change.Outcome);
    }

    [Fact]
    public void An_acceptance_replaces_a_lost_confirmation()
    {
        _cluster.Network.Isolate(new NodeId(3), silently: true);
        _cluster.Network.Passes = static (_, _, packet) => KindOf(packet) != MessageKind.ConditionHolds;
        Assert.Equal(1, RoundTripsOfChange());
    }

    [Checklist("19")]
    [Theory]
    [InlineData(1, 3, 0)]
    [InlineData(2, 3, 1)]
    [InlineData(3, 1, 0)]
    public void The_phases_are_combined_only_if_phase_1_needs_two_promises(int phase1Size, int phase2Size, int combined)
    {
        var cluster = new TestCluster(quorums: QuorumSystem.Flexible(3, phase1Size, phase2Size));
        cluster.Change(1, "mark", "set a");
        cluster.Change(2, "key", "set a");
        Assert.Equal("ab", cluster.Change(1, "key", "append b"));
        Assert.Equal(combined, cluster[1].Counters.ConditionalAccepts);
    }

    private static MessageKind KindOf(ReadOnlyMemory<byte> packet) =>
        (MessageKind)packet.Span[RegisterPacketHeader.Length];

    private (TestChange Change, ReadOnlyMemory<byte> Accept) BeginWithLostAccept()
    {
        var accept = ReadOnlyMemory<byte>.Empty;
        _cluster.Network.Passes = (_, _, packet) =>
        {
            accept = KindOf(packet) == MessageKind.ConditionalAccept ? packet : accept;
            return false;
        };
        var change = _cluster.Begin(1, "key", "append b");
        _cluster.Run(() => !accept.IsEmpty);
        _cluster.Network.Passes = static (_, _, _) => true;
        return (change, accept);
    }

    private List<string> ChangeThroughAllNodes()
    {
        List<string> keys = [.. Enumerable.Range(0, 8).Select(static i => $"key{i}")];
        for (var node = 1; node <= 3; node++)
        {
            keys.ForEach(key => _cluster.Change(node, key, "set a"));
        }
        return keys;
    }

    /// <summary>Node 1 misses a change. Its next ballot is higher, so only the condition protects that change.</summary>
    private void MissChange()
    {
        _cluster.Network.Passes = static (_, to, _) => to != First;
        _cluster.Change(2, "key", "set a");
        _cluster.Network.Passes = static (_, _, _) => true;
        for (var i = 0; i < 10; i++)
        {
            _cluster.Change(1, "mark", "set a");
        }
    }

    private int RoundTripsOfChange(string key = "key")
    {
        _cluster.Network.Delay = static () => DelaySteps;
        var began = _cluster.Now;
        _cluster.Change(1, key, "append b");
        return (int)(_cluster.Now - began).TotalMilliseconds / (2 * DelaySteps);
    }
}
