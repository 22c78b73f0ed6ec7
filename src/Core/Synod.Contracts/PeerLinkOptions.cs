using Synod.Contracts.Frames;
using Synod.Paxos;

namespace Synod.Contracts;

/// <summary>
/// The identity of this node, and the limits of its peer links that are the same for every transport.
/// </summary>
internal abstract record PeerLinkOptions
{
    private const int MiB = 1024 * 1024;

    /// <summary>This node's number.</summary>
    public required NodeId Self { get; init; }

    /// <summary>This node's cluster. Nodes of other clusters are refused.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>This node's incarnation, as assigned by the cluster.</summary>
    public required uint Incarnation { get; init; }

    /// <summary>The identity of this node's data directory.</summary>
    public required DataIdentity Identity { get; init; }

    /// <summary>The highest feature level that this node supports. Peers see it in the handshake.</summary>
    public uint FeatureLevel { get; init; } = LinkLevel.Own;

    /// <summary>Whether the cluster has left the last release for good. Any thread calls it.</summary>
    public Func<bool> RefusesPredecessor { get; init; } = static () => false;

    /// <summary>Answers the body of an Inquiry. Any thread calls it; it must not block or throw.</summary>
    public Func<byte[], byte[]> AnswerInquiry { get; init; } = static _ => [];

    /// <summary>The name of a member in log lines. Any thread calls it; it must not block or throw.</summary>
    public Func<NodeId, string> NameOf { get; init; } = static member => member.ToString();

    /// <summary>The largest frame in bytes, without its header. It must be equal on all members.</summary>
    public int FrameBytesMax { get; init; } = FrameCodec.PayloadBytesMaxDefault;

    /// <summary>The most bytes that wait to be sent to one peer on its control lane.</summary>
    public int ControlSendBytesMax { get; init; } = 1 * MiB;

    /// <summary>The most bytes that wait to be sent to one peer on its data lane.</summary>
    public int DataSendBytesMax { get; init; } = 8 * MiB;

    /// <summary>The most bytes that wait to be sent to one peer on its bulk lane.</summary>
    public int BulkSendBytesMax { get; init; } = 32 * MiB;

    /// <summary>Between Hold and Flush, a lane with this many queued bytes sends without waiting for Flush.</summary>
    public int HoldBytesMax { get; init; } = 128 * 1024;

    /// <summary>The number of undelivered frames of one lane at which its peer must wait.</summary>
    public int ReceiveFramesMax { get; init; } = 16 * 1024;

    /// <summary>
    /// The number of undelivered bytes of one lane at which its peer must wait. One frame can exceed it.
    /// </summary>
    public long ReceiveBytesMax { get; init; } = 32 * MiB;

    /// <summary>The number of undelivered LinkUp events of one lane at which new connections are refused.</summary>
    public int LinkEventsMax { get; init; } = 16;

    /// <summary>The most connections with an unfinished handshake. Above it the oldest one is closed.</summary>
    public int HandshakesInFlightMax { get; init; } = 64;

    /// <summary>How long a handshake may take.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The shortest wait before a lost lane is reconnected. It doubles with every failure.</summary>
    public TimeSpan RedialLeast { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest wait before a lost lane is reconnected.</summary>
    public TimeSpan RedialMost { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long no connection to or from a peer is opened after <see cref="IPeers.Refuse"/>.</summary>
    public TimeSpan RefuseHoldOff { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a refused connection stays open so that the peer can read the reason.</summary>
    public TimeSpan LingerTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The shortest time between two similar log lines. The next line gives the number of suppressed ones.
    /// </summary>
    public TimeSpan RepeatedLineInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The first problem of these options, in one line, or null if they are valid.</summary>
    public virtual string? Problem()
    {
        if (Self == NodeId.None)
        {
            return "a node's number must not be 0";
        }
        var areLimitsPositive = FrameBytesMax > 0 && ControlSendBytesMax > 0 && DataSendBytesMax > 0
            && BulkSendBytesMax > 0 && HoldBytesMax > 0 && ReceiveFramesMax > 0 && ReceiveBytesMax > 0
            && LinkEventsMax > 0 && HandshakesInFlightMax > 0;
        var areTimesPositive = HandshakeTimeout > TimeSpan.Zero && RedialLeast > TimeSpan.Zero
            && RedialMost >= RedialLeast && LingerTimeout > TimeSpan.Zero;
        return areLimitsPositive && areTimesPositive
            ? null
            : "every limit and timeout of the peer links must be positive";
    }

    /// <summary>The most bytes that wait to be sent to one peer on this lane.</summary>
    public int SendBytesMax(PeerLane lane) => lane switch
    {
        PeerLane.Control => ControlSendBytesMax,
        PeerLane.Data => DataSendBytesMax,
        _ => BulkSendBytesMax,
    };

    /// <summary>The problem of a member list, in one line, or null.</summary>
    /// <param name="members">The numbers of all members.</param>
    protected string? ProblemOf(IEnumerable<NodeId> members)
    {
        var isListed = false;
        foreach (var member in members)
        {
            if (member == NodeId.None)
            {
                return "a member's number must not be 0";
            }
            isListed |= member == Self;
        }
        return isListed ? null : $"{Self} is not among the members";
    }
}
