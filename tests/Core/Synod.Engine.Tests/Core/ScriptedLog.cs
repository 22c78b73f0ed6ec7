using Synod.Contracts;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;

namespace Synod.Engine.Tests;

/// <summary>The log of the first node of three. The test sends the messages of its peers.</summary>
internal sealed class ScriptedLog
{
    public static readonly NodeId Self = new(1);
    public static readonly NodeId Second = new(2);
    public static readonly NodeId Third = new(3);

    private static readonly JournalOptions Journal = new() { Identity = new DataIdentity(17) };

    private readonly Replica _replica =
        new(Self, Configuration.OfMajority(3), LogHost.Within(Journal, new ReplicaOptions()));

    public ScriptedLog()
    {
        var events = new Mailbox<JournalEvent>(100, static () => { });
        Host = new LogHost(0, _replica, Output, new JournalMailboxes(Journal, static () => { }, events), Peers);
    }

    public NodeOptions Options { get; } = new()
    {
        Self = Self,
        ClusterId = 1,
        Identity = Journal.Identity,
        Members = [],
        Replica = new ReplicaOptions { BytesPerRetransmitInterval = 10_000 },
    };

    public ReplicaOutput Output { get; } = new();

    public ScriptedPeers Peers { get; } = new();

    public LogHost Host { get; }

    public Instant Now { get; set; } = new(1_000_000_000);

    public void Follow(NodeId leader, ulong round = 5) => Hear(leader, new Ballot(round, leader, 1));

    public void Hear(NodeId peer, Ballot leader) => _replica.Step(
        Now,
        new Sender(peer, 1, 1),
        new Heartbeat(Now.Nanoseconds, Now.Nanoseconds, 0, leader, leader, true, true, Slot.Zero),
        Output);

    public Ballot Lead()
    {
        _replica.Campaign(Now, Output);
        _replica.Persisted(Now, Output.LastRecord, Output);
        var promise = new Promise(_replica.Promised, new Slot(1), new Slot(1), true, Slot.Zero, []);
        _replica.Step(Now, new Sender(Second, 1, 1), promise, Output);
        Assert.True(_replica.IsLeading);
        return _replica.Promised;
    }
}
