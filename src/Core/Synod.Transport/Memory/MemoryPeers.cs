using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Transport.Memory;

/// <summary>
/// The links of one node in a <see cref="MemoryNetwork"/>. A frame is dropped if its receiver is behind.
/// </summary>
internal sealed class MemoryPeers(MemoryNetwork network, MemoryPeersOptions options, Action wake) : IPeerLinks
{
    private const int Lanes = 3;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<NodeId, MemoryPeers> _connected = [];
    private readonly Queue<PeerEvent>[] _events = [new(), new(), new()];
    private readonly long[] _waitingBytes = new long[Lanes];

    public NodeId Self => options.Self;

    public void Start() => network.Join(this);

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
    {
        MemoryPeers? receiver;
        lock (_gate)
        {
            _connected.TryGetValue(to, out receiver);
        }
        return receiver is not null && frame.Length <= options.FrameBytesMax && receiver.TryReceive(Self, lane, frame);
    }

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        lock (_gate)
        {
            for (var lane = 0; lane <= (int)upTo; lane++)
            {
                if (_events[lane].TryDequeue(out e))
                {
                    _waitingBytes[lane] -= e.Frame.Length;
                    return true;
                }
            }
        }
        e = default;
        return false;
    }

    public void Refuse(NodeId peer, string reason) => network.Refuse(this, peer, reason, options.RefuseHoldOff);

    public bool IsUp(NodeId peer, PeerLane lane)
    {
        lock (_gate)
        {
            return _connected.ContainsKey(peer);
        }
    }

    /// <summary>Zero, because no bytes leave the process.</summary>
    public PeerTraffic TrafficOf(NodeId peer) => default;

    public ValueTask DisposeAsync()
    {
        network.Leave(this);
        lock (_gate)
        {
            _connected.Clear();
        }
        return default;
    }

    /// <summary>Opens the three lanes to a peer. Only the network calls it.</summary>
    internal void Connect(MemoryPeers peer)
    {
        lock (_gate)
        {
            _connected[peer.Self] = peer;
            Post(PeerEventKind.LinkUp, peer.Self, peer.Identity, null, peer.Incarnation);
        }
        wake();
    }

    /// <summary>Closes the three lanes to a peer. Only the network calls it.</summary>
    internal void Disconnect(NodeId peer, string reason)
    {
        lock (_gate)
        {
            if (_connected.Remove(peer))
            {
                Post(PeerEventKind.LinkDown, peer, DataIdentity.None, reason, 0);
            }
        }
        wake();
    }

    private DataIdentity Identity => options.Identity;

    private uint Incarnation => options.Incarnation;

    private bool TryReceive(NodeId from, PeerLane lane, ReadOnlySpan<byte> frame)
    {
        lock (_gate)
        {
            var waiting = _waitingBytes[(int)lane];
            if (!_connected.ContainsKey(from) || (waiting > 0 && waiting + frame.Length > options.ReceiveBytesMax)
                || _events[(int)lane].Count >= options.ReceiveFramesMax)
            {
                return false;
            }
            _waitingBytes[(int)lane] += frame.Length;
            _events[(int)lane].Enqueue(new PeerEvent(
                PeerEventKind.Frame, from, lane, frame.ToArray(), DataIdentity.None, null));
        }
        wake();
        return true;
    }

    private void Post(PeerEventKind kind, NodeId peer, DataIdentity identity, string? reason, uint incarnation)
    {
        for (var lane = 0; lane < Lanes; lane++)
        {
            _events[lane].Enqueue(new PeerEvent(
                kind, peer, (PeerLane)lane, default, identity, reason, incarnation, LinkLevel.Own));
        }
    }
}
