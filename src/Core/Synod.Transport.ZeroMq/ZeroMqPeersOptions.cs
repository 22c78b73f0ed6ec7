using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.ZeroMq.Links;

namespace Synod.Transport.ZeroMq;

/// <summary>This node, the other members, and all limits of the peer links over ZeroMQ.</summary>
internal sealed record ZeroMqPeersOptions : PeerLinkOptions
{
    /// <summary>
    /// The addresses of all members, as ZeroMQ writes them: <c>tcp://host:port</c> or <c>ipc://path</c>. This node's
    /// own entry is not used.
    /// </summary>
    public required IReadOnlyDictionary<NodeId, string> Members { get; init; }

    /// <summary>
    /// The addresses to listen on for peers. <c>tcp://127.0.0.1:*</c> chooses a free port; see
    /// <see cref="ZeroMqPeers.ListensOn"/>.
    /// </summary>
    public required IReadOnlyList<string> Listen { get; init; }

    /// <summary>The keys of the members, or null for connections without authentication and encryption.</summary>
    public CurveKeys? Keys { get; init; }

    /// <summary>
    /// The high-water mark of each connection: the most messages that libzmq queues, for sending and for receiving.
    /// Above it, frames wait in the queue of their lane. With this default it is never reached, because a peer has
    /// credit for fewer frames.
    /// </summary>
    public int MessagesMax { get; init; } = 20_000;

    /// <summary>
    /// The most bytes of frames that are sent as one message. Frames share a message because each message has a high
    /// fixed cost. A larger frame is sent alone.
    /// </summary>
    public int MessageBytesMax { get; init; } = 256 * 1024;

    /// <summary>The time between the heartbeats that libzmq sends to the peer.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A connection ends if the peer sends nothing for this time after a heartbeat.</summary>
    public TimeSpan HeartbeatTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The clock for all timeouts and waits.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>
    /// The size limit of messages. libzmq closes a connection that sends a longer one, before it allocates memory.
    /// </summary>
    internal int LongestMessageBytes =>
        Envelope.Bytes + Math.Max(MessageBytesMax, FrameCodec.HeaderBytes + FrameBytesMax);

    /// <inheritdoc/>
    public override string? Problem()
    {
        if (base.Problem() is { } problem)
        {
            return problem;
        }
        if (ProblemOf(Members.Keys) is { } wrongMembers)
        {
            return wrongMembers;
        }
        if (Keys is not null && Members.Keys.FirstOrDefault(member => !Keys.Members.ContainsKey(member)) is var missing
            && missing != NodeId.None)
        {
            return $"{missing} has no CURVE key";
        }
        if (Keys is not null && Keys.Members.Values.Distinct().Count() < Keys.Members.Count)
        {
            return "two members have the same CURVE key";
        }
        return MessagesMax > 0 && MessageBytesMax > 0 && HeartbeatInterval > TimeSpan.Zero
            && HeartbeatTimeout > TimeSpan.Zero
            ? null
            : "every limit and timeout of the peer links must be positive";
    }
}
