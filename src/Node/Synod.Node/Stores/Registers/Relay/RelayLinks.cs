using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Node.Limits;
using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>
/// Shares the links of the registers with the relay. The relay uses the bulk lane, so that a flood of messages cannot
/// displace votes. The core of the registers moves the events of that lane into a queue.
/// </summary>
internal sealed class RelayLinks(IPeers links, Action wakeRelay, MemoryShare? share = null) : IPeers
{
    /// <summary>The most bytes of frames that wait. A node with little memory has a smaller share.</summary>
    public const long BytesMax = 16 << 20;

    private const int EventsMax = 4096;

    /// <summary>Frames leave room for so many events of links.</summary>
    private const int LinkEventsMax = 256;

    private readonly Mailbox<PeerEvent> _events = new(EventsMax + LinkEventsMax, wakeRelay);
    private readonly Lock _sending = new();
    private long _bytes;

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
    {
        lock (_sending)
        {
            return links.TrySend(to, lane, frame);
        }
    }

    /// <summary>Takes the next event for the registers. While the relay's queue is full, its lane waits.</summary>
    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        while (links.TryTakeEvent(out e, upTo == PeerLane.Bulk && _events.Count == _events.Limit
            ? PeerLane.Data : upTo))
        {
            if (e.Lane != PeerLane.Bulk
                || (e.Kind == PeerEventKind.Frame && PacketStart.KindOf(e.Frame.Span) != PacketKind.Relay))
            {
                return true;
            }
            // The relay notices a dropped frame as it notices a lost one.
            if (e.Kind != PeerEventKind.Frame
                || (_events.Count < EventsMax && Volatile.Read(ref _bytes) < (share?.BytesMax ?? BytesMax)))
            {
                Interlocked.Add(ref _bytes, e.Frame.Length);
                Check.That(_events.TryPost(e));
            }
        }
        return false;
    }

    public bool TryTakeForRelay(out PeerEvent e)
    {
        var isTaken = _events.TryTake(out e);
        Interlocked.Add(ref _bytes, isTaken ? -e.Frame.Length : 0);
        return isTaken;
    }

    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => links.DelayOf(peer, lane);

    public void Refuse(NodeId peer, string reason) => links.Refuse(peer, reason);
}
