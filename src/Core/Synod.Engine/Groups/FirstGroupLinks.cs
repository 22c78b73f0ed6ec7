using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Groups;

/// <summary>
/// The links of group 0. The group uses them directly while the node has no other store, because sharing costs each
/// packet a turn of another actor. A store can be added while the node runs, and no connection is closed for that.
/// </summary>
/// <param name="shared">The shared links. Their actor must have no turn before <paramref name="startSharing"/>.</param>
/// <param name="identity">The identity of the node's data directory.</param>
/// <param name="wakeCore">Wakes the core actor of group 0.</param>
/// <param name="startSharing">Starts the actor of the shared links. The core actor calls it once.</param>
internal sealed class FirstGroupLinks(SharedLinks shared, DataIdentity identity, Action wakeCore, Action startSharing)
    : IPeers
{
    private readonly IPeers _direct = shared.Links;
    private readonly List<PeerEvent> _up = [];
    private volatile IPeers? _shared;
    private volatile bool _isWanted;
    private bool _isHolding;

    /// <summary>Whether the actor of the shared links takes the events. Any thread may read it.</summary>
    public bool IsShared => _shared is not null;

    /// <summary>Makes group 0 share the links from its next turn on. Any thread may call it.</summary>
    public void Share()
    {
        _isWanted = true;
        wakeCore();
    }

    /// <inheritdoc/>
    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => _direct.TrySend(to, lane, frame);

    /// <inheritdoc/>
    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => _direct.DelayOf(peer, lane);

    /// <inheritdoc/>
    public void Refuse(NodeId peer, string reason) => _direct.Refuse(peer, reason);

    /// <inheritdoc/>
    public void Hold()
    {
        if (!IsShared) // Otherwise the packets of other stores would wait for this turn.
        {
            _isHolding = true;
            _direct.Hold();
        }
    }

    /// <inheritdoc/>
    public void Flush()
    {
        if (_isHolding)
        {
            _isHolding = false;
            _direct.Flush();
        }
    }

    /// <inheritdoc/>
    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        if (_isWanted && !IsShared)
        {
            _shared = shared.TakeOver(_up, identity, wakeCore);
            startSharing();
        }
        if (_shared is { } peers)
        {
            return peers.TryTakeEvent(out e, upTo);
        }
        if (!_direct.TryTakeEvent(out e, upTo))
        {
            return false;
        }
        if (e.Kind != PeerEventKind.Frame)
        {
            Remember(e);
        }
        return true;
    }

    private void Remember(PeerEvent link)
    {
        _up.RemoveAll(up => up.From == link.From && up.Lane == link.Lane);
        if (link.Kind == PeerEventKind.LinkUp)
        {
            _up.Add(link);
        }
    }
}
