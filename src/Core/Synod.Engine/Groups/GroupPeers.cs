using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Groups;

/// <summary>
/// The links of one group, on top of links that all groups of the node share. The core actor of the group owns it;
/// <see cref="SharedLinks"/> adds events.
/// </summary>
internal sealed class GroupPeers(SharedLinks shared, uint group, DataIdentity identity, Action wake) : IPeers
{
    /// <summary>The most frames of one lane that wait for the group.</summary>
    public const int FramesMax = 4096;

    /// <summary>
    /// The most opened links of one lane that the group has not taken yet. Without this limit, a peer could fill the
    /// memory by opening its link again and again.
    /// </summary>
    public const int LinksMax = 256;

    /// <summary>
    /// The bulk lane has room for one answer with chosen decrees and their headers. A replica takes the lost end of an
    /// answer for a slow peer, so it would wait longer before each further request.
    /// </summary>
    private const int BulkBytesMin = JournalReadBack.ReadBytesMax + (1 << 20);

    /// <summary>After this many events, the least urgent lane is served first once, so that no lane starves.</summary>
    private const int TakesPerReversal = 16;

    private sealed class Lane
    {
        public readonly ConcurrentQueue<PeerEvent> Events = new();
        public int Frames;
        public long Bytes;
        public int Links;
    }

    private readonly Lane[] _lanes = [new(), new(), new()];
    private readonly ByteWriter _packet = new(64);
    private long _framesDropped;
    private int _takes;

    /// <summary>The number of the group.</summary>
    public uint Group => group;

    /// <summary>The identity of this node's data directory of the group.</summary>
    public DataIdentity Identity => identity;

    /// <summary>The name that peers must share; null if the number alone identifies the group.</summary>
    public GroupName? Name { get; init; }

    /// <summary>Frames that were dropped because the group did not take them in time.</summary>
    public long FramesDropped => Volatile.Read(ref _framesDropped);

    /// <inheritdoc/>
    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => group == 0
        ? shared.Links.TrySend(to, lane, frame)
        : TrySend(to, lane, new FrameParts([], frame));

    /// <inheritdoc/>
    public bool TrySend(NodeId to, PeerLane lane, FrameParts frame)
    {
        if (group == 0)
        {
            return shared.Links.TrySend(to, lane, frame);
        }
        _packet.Clear();
        GroupPacket.Begin(_packet, GroupPacketKind.Frame, group);
        frame.Head.CopyTo(_packet.Take(frame.Head.Length));
        return shared.Links.TrySend(to, lane, new FrameParts(_packet.Span, frame.Tail));
    }

    /// <inheritdoc/>
    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        _takes = (_takes + 1) % TakesPerReversal;
        for (var i = 0; i <= (int)upTo; i++)
        {
            var lane = _takes == 0 ? (int)upTo - i : i;
            if (_lanes[lane].Events.TryDequeue(out e))
            {
                if (e.Kind == PeerEventKind.Frame)
                {
                    Interlocked.Decrement(ref _lanes[lane].Frames);
                    Interlocked.Add(ref _lanes[lane].Bytes, -e.Frame.Length);
                }
                else if (e.Kind == PeerEventKind.LinkUp)
                {
                    Interlocked.Decrement(ref _lanes[lane].Links);
                }
                return true;
            }
        }
        e = default;
        return false;
    }

    /// <inheritdoc/>
    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => shared.Links.DelayOf(peer, lane);

    /// <inheritdoc/>
    public void Refuse(NodeId peer, string reason) => shared.Refuse(group, peer, reason);

    /// <summary>Whether another link of this lane may be opened.</summary>
    public bool HasRoomForLinks(PeerLane lane) => Volatile.Read(ref _lanes[(int)lane].Links) < LinksMax;

    /// <summary>
    /// Adds an event. A frame is dropped when too many wait: the sender sends it again. If the links waited instead, a
    /// slow group would delay all others.
    /// </summary>
    public void Post(in PeerEvent e)
    {
        var lane = _lanes[(int)e.Lane];
        if (e.Kind == PeerEventKind.Frame)
        {
            var bytesMax = Math.Max(shared.BytesMaxOf(group), e.Lane == PeerLane.Bulk ? BulkBytesMin : 0);
            if (Volatile.Read(ref lane.Frames) >= FramesMax || Volatile.Read(ref lane.Bytes) >= bytesMax)
            {
                Interlocked.Increment(ref _framesDropped);
                return;
            }
            Interlocked.Increment(ref lane.Frames);
            Interlocked.Add(ref lane.Bytes, e.Frame.Length);
        }
        else if (e.Kind == PeerEventKind.LinkUp)
        {
            Interlocked.Increment(ref lane.Links);
        }
        lane.Events.Enqueue(e);
        wake();
    }
}
