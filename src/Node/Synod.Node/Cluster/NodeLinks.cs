using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine.Groups;
using Synod.Engine.Membership;
using Synod.Node.Checkup;
using Synod.Node.Flow;
using Synod.Node.Limits;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Proofs;
using Synod.Node.Stores.Logs;
using Synod.Node.Strength;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Node.Cluster;

/// <summary>
/// The links of all stores of a node. The thread that shares them starts with the first store beside the keys.
/// </summary>
internal sealed class NodeLinks : IAsyncDisposable
{
    private readonly IActor _thread;
    private readonly ILogger _log;
    private readonly NodeId _self;
    private readonly NextTurn _nextTurn = new();
    private volatile bool _isShared;
    private SharedLinks? _shared;
    private FirstGroupLinks? _first;
    private MemberBoard? _board;

    public NodeLinks(
        NodeSetup setup, DirectoryRecord record, MemoryBudget memory, LogActors keys, Func<byte[], byte[]> answer,
        NodeFault fault)
    {
        _thread = setup.Machine.CreateActor("links", Turn, fault.ActorFailed);
        _log = setup.Log;
        _self = record.Node;
        Copies = new WaitingCopies(setup.Machine, () => _board?.List, setup.Settings.ElectionTimeout);
        Duplicates = new Duplicates(setup, () => _board?.List);
        var connections = setup.Network.OpenLinks(new LinkSettings(
            setup.Settings.Name, record, memory, ToOwner(keys.WakeCore, _thread.Wake),
            ToOwner(keys.TakeInput, _thread.TurnOrWake), Answer)
        {
            RefusesPredecessor = () => _board?.Gate.IsOpen == true,
        });
        Peers = new PacedLinks(setup.Machine, connections, fault);
        Progress = new ProgressLinks(setup.Machine, Peers, record.Node, () => _board?.List, fault, _log);
        Proofs = new ProofLinks(setup.Machine, Progress, record.Node);
        Reports = new ReportLinks(setup.Machine, Progress, Proofs, fault);

        byte[] Answer(byte[] inquiry)
        {
            Copies.Take(inquiry);
            Duplicates.Take(inquiry);
            return Progress!.Answer(inquiry) ?? answer(inquiry);
        }
    }

    /// <summary>The members that wait with a copied data directory.</summary>
    public WaitingCopies Copies { get; }

    public Duplicates Duplicates { get; }

    /// <summary>The connections.</summary>
    public PacedLinks Peers { get; }

    /// <summary>The connections whose peers have checked this node's journals.</summary>
    public ProgressLinks Progress { get; }

    public ProofLinks Proofs { get; }

    /// <summary>The connections as the stores see them.</summary>
    public ReportLinks Reports { get; }

    /// <summary>Creates the links of group 0. Call it once, after the members are set.</summary>
    public FirstGroupLinks OpenFirst(DataIdentity identity, Action wakeCore)
    {
        _shared = new SharedLinks(Reports, Peers.Limits.ReceiveBytesMax, _thread.Wake)
        {
            PeerLacksGroup = (peer, number) => ReportLackingPeer(peer, number, identity),
            Members = () => _board!.List,
        };
        return _first = new FirstGroupLinks(_shared, identity, wakeCore, _thread.Start);
    }

    /// <summary>Lets the members of group 0 decide who gets links in the other stores.</summary>
    public void Follow(MemberBoard board)
    {
        _board = board;
        board.ListChanged += _thread.Wake;
    }

    /// <summary>Returns the links for a store beside the keys. Any thread may call it.</summary>
    public SharedLinks Share()
    {
        _first!.Share();
        return _shared!;
    }

    /// <summary>Ends after a whole turn of the thread that shares the links, or at once before its start.</summary>
    public Task<bool> AwaitTurnAsync() => _isShared ? _nextTurn.AwaitAsync(_thread.Wake) : Task.FromResult(true);

    /// <summary>The core actor of group 0 must have ended, because it can start the thread.</summary>
    public async ValueTask DisposeAsync()
    {
        _thread.Stop(_log);
        await Reports.DisposeAsync();
        await Progress.DisposeAsync();
        await Peers.DisposeAsync();
        _thread.Dispose();
    }

    private Instant Turn(Instant now)
    {
        _isShared = true;
        _nextTurn.Reached();
        return _shared!.Turn(now);
    }

    /// <summary>Such a peer looks healthy, so the missing copy would show only when another member fails.</summary>
    private void ReportLackingPeer(NodeId peer, uint number, DataIdentity ownDirectory)
    {
        if (_board!.List?.Names(_self, ownDirectory) != true)
        {
            return; // Peers do not answer a directory that the list does not name, also if they have the store.
        }
        if (_board.Catalogue.Stores.FirstOrDefault(store => store.Number == number) is { } lacked)
        {
            _log.PeerLacksData(_board.List?.Find(peer)?.Name ?? peer.ToString(), $"the store {lacked}");
        }
    }

    private Action ToOwner(Action core, Action shared) => () => (_first is { IsShared: true } ? shared : core)();
}
