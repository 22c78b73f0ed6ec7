using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Core;
using Synod.Engine.DiskSpace;
using Synod.Engine.LeaderQueries;
using Synod.Engine.Log;
using Synod.KeyValue;
using Synod.KeyValue.Leases;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;

namespace Synod.Engine.Tests;

/// <summary>
/// A leader hears from a peer what a later leader got chosen, in the turn in which it has an expiry to propose. It
/// finds that it does not lead any more only while it proposes.
/// </summary>
public sealed class SupersededLeaderTests
{
    private static readonly JournalOptions Small = new() { Identity = new DataIdentity(17) };
    private static readonly NodeId Self = new(1);
    private static readonly Configuration Members = new(1, [Self, new(2), new(3)], QuorumSystem.Majority(3));
    private static readonly Sender Peer = new(new NodeId(2), 1, 1);

    [Fact]
    public void What_a_leader_wants_to_propose_for_leases_is_dropped_when_a_later_one_has_taken_its_place()
    {
        var now = new Instant(1_000_000_000);
        var output = new ReplicaOutput();
        var replica = new Replica(Self, Members, LogHost.Within(Small, new ReplicaOptions()));
        var mailboxes = new JournalMailboxes(Small, static () => { }, new Mailbox<JournalEvent>(100, static () => { }));
        var host = new LogHost(0, replica, output, mailboxes, new ScriptedPeers());
        replica.Campaign(now, output);
        var ballot = replica.Promised;
        replica.Persisted(now, output.LastRecord, output);
        replica.Step(now, Peer, new Promise(ballot, new Slot(1), new Slot(1), true, Slot.Zero, []), output);
        Assert.True(replica.IsLeading);

        var options = new NodeOptions { Self = Self, ClusterId = 1, Identity = Small.Identity, Members = [] };
        var peers = new ScriptedPeers();
        var node = new NodeContext(
            options, peers, new WholeNode.QuietObserver(), new StateMachineService(), new ReplicatedState(
                0, new OrderedStore()),
            new SplitMix64(1), new NodeWakes(static () => { }, static () => { }, static () => { }));
        node.Leadership.Leader = ballot;
        var exchange = new LeaderQueryExchange(
            node, host, new DiskSpaceExchange(options, peers), new ReadBatcher(1), 1);
        Assert.True(node.Leadership.Commands.TryPost(new LeaderCommand(ballot, new byte[8])));
        replica.Step(now, Peer, new Learn(new Slot(20), Decree.NoOp, true), output);
        Assert.True(replica.IsLeading);

        exchange.Turn(now);
        Assert.False(replica.IsLeading);
        Assert.Equal(0, node.Leadership.Commands.Count);
    }
}
