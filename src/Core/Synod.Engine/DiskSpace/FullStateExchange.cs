using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.DiskSpace;

/// <summary>
/// Tells the peers while the state machine of this node is full, and keeps their reports. A report expires, so a dead
/// or removed member stops no writes. See docs/decisions/0006.
/// </summary>
internal sealed class FullStateExchange(IPeers peers, Action<IReadOnlyList<NodeId>> changed)
{
    private static readonly TimeSpan TellEvery = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReportAgeMax = TimeSpan.FromSeconds(3);

    private readonly ByteWriter _packet = new(8);
    private readonly SortedSet<NodeId> _linked = [];
    private readonly SortedList<NodeId, Instant> _fullUntil = [];
    private bool _isFull;
    private Instant _nextTell = Instant.Never;

    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, bool isFull)
    {
        if (isFull != _isFull || now >= _nextTell)
        {
            _isFull = isFull;
            _nextTell = isFull ? now + TellEvery : Instant.Never;
            Tell();
        }
        var next = _nextTell;
        for (var place = _fullUntil.Count - 1; place >= 0; place--)
        {
            var until = _fullUntil.GetValueAtIndex(place);
            if (now < until)
            {
                next = Instant.Min(next, until);
                continue;
            }
            _fullUntil.RemoveAt(place);
            Publish();
        }
        return next;
    }

    public void LinkChanged(in PeerEvent e)
    {
        if (e.Kind == PeerEventKind.LinkUp)
        {
            _linked.Add(e.From);
        }
        else
        {
            _linked.Remove(e.From);
        }
    }

    /// <returns>False if the packet is malformed.</returns>
    public bool Take(Instant now, NodeId from, ReadOnlyMemory<byte> packet)
    {
        var reader = new ByteReader(packet);
        reader.Begin(PacketKind.FullState);
        var isFull = reader.Flag();
        if (reader.IsBad || !reader.IsAtEnd)
        {
            return false;
        }
        var wasFull = _fullUntil.Remove(from);
        if (isFull)
        {
            _fullUntil[from] = now + ReportAgeMax;
        }
        if (isFull != wasFull)
        {
            Publish();
        }
        return true;
    }

    private void Publish() => changed([.. _fullUntil.Keys]);

    private void Tell()
    {
        _packet.Clear();
        _packet.Begin(PacketKind.FullState);
        _packet.U8(_isFull ? (byte)1 : (byte)0);
        foreach (var peer in _linked)
        {
            peers.TrySend(peer, PeerLane.Control, _packet.Span);
        }
    }
}
