using System.Buffers;
using Synod.Contracts.Frames;
using Synod.Paxos;

namespace Synod.Contracts;

/// <summary>
/// One of the three connections between two members, the most urgent first. They are separate so that a snapshot cannot
/// delay a heartbeat.
/// </summary>
internal enum PeerLane : byte
{
    /// <summary>Heartbeats, Prepare, read confirmations.</summary>
    Control = 0,

    /// <summary>Promises, phase 2, forwarded commands.</summary>
    Data = 1,

    /// <summary>Catch-up, snapshots.</summary>
    Bulk = 2,
}

/// <summary>What happened on a link.</summary>
internal enum PeerEventKind
{
    /// <summary>A complete frame arrived.</summary>
    Frame,

    /// <summary>The lane is connected, and the handshake has verified the peer's identity.</summary>
    LinkUp,

    /// <summary>
    /// The lane was reset, closed, refused or timed out. The owner can suspect the peer as soon as the control lane is
    /// down.
    /// </summary>
    LinkDown,
}

/// <summary>One event of the network.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="From">The peer, as verified by the connection's handshake.</param>
/// <param name="Lane">The connection.</param>
/// <param name="Frame">
/// The frame's bytes. They never change, so the receiver can keep them. On the bulk lane they can be
/// <see cref="Memory.LentMemory"/>, which the receiver holds.
/// </param>
/// <param name="Identity">In a LinkUp: the identity of the peer's data directory.</param>
/// <param name="Reason">In a LinkDown: the reason, for the log.</param>
/// <param name="Incarnation">In a LinkUp: the incarnation that the peer claims.</param>
/// <param name="FeatureLevel">In a LinkUp: the peer's <see cref="LinkLevel"/>; 0 if it is unknown.</param>
internal readonly record struct PeerEvent(
    PeerEventKind Kind, NodeId From, PeerLane Lane, ReadOnlyMemory<byte> Frame, DataIdentity Identity, string? Reason,
    uint Incarnation = 0, uint FeatureLevel = 0);

/// <summary>
/// Links to all other members. Sending never blocks: a frame is dropped if the link is down or the peer's bounded queue
/// is full. There are no callbacks: the owner polls for events.
/// </summary>
internal interface IPeers
{
    /// <summary>Queues a copy of the frame. Returns false if the frame was dropped.</summary>
    bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame);

    /// <summary>The same for a frame in two parts. The links that carry chunks pass the parts on unjoined.</summary>
    bool TrySend(NodeId to, PeerLane lane, FrameParts frame)
    {
        var joined = ArrayPool<byte>.Shared.Rent(frame.Length);
        frame.CopyTo(joined);
        var isSent = TrySend(to, lane, joined.AsSpan(0, frame.Length));
        ArrayPool<byte>.Shared.Return(joined);
        return isSent;
    }

    /// <summary>
    /// Announces that <see cref="Flush"/> follows soon. Until then frames can be buffered, so that all frames of one
    /// turn to one peer leave in one send. Without it, every frame is sent immediately.
    /// </summary>
    void Hold()
    {
    }

    /// <summary>Ends a <see cref="Hold"/> and sends the buffered frames.</summary>
    void Flush()
    {
    }

    /// <summary>
    /// Takes the next event. The order within each lane of a peer is kept.
    /// </summary>
    /// <remarks>
    /// An owner without room for more data takes only the events of the control lane. The network then makes the
    /// senders of the other lanes wait. Heartbeats must still be answered, because a node with a stalled disk would
    /// otherwise look dead.
    /// </remarks>
    /// <param name="e">The event.</param>
    /// <param name="upTo">The least urgent lane whose events are taken.</param>
    bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk);

    /// <summary>How long a lane holds messages and their answers back at present. Any thread may ask.</summary>
    LinkDelay DelayOf(NodeId peer, PeerLane lane) => default;

    /// <summary>Sends the reason to the peer and closes its three lanes. The peer can connect again later.</summary>
    void Refuse(NodeId peer, string reason);
}
