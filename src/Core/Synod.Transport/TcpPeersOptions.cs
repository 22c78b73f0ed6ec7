using System.Net;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Transport.Handshakes;
using Synod.Transport.Tls;

namespace Synod.Transport;

/// <summary>This node, the other members, and all limits of the peer links over TCP.</summary>
internal sealed record TcpPeersOptions : PeerLinkOptions
{
    /// <summary>After a read of more bytes, the owner is woken. Its work on them could delay other sockets.</summary>
    public const int TakeFramesBytesMax = 128 << 10;

    /// <summary>The addresses of all members. This node's own entry is not used.</summary>
    public required IReadOnlyDictionary<NodeId, PeerAddress> Members { get; init; }

    /// <summary>
    /// The addresses to listen on for peers. Port 0 chooses a free port; see <see cref="TcpPeers.ListensOn"/>.
    /// </summary>
    public required IReadOnlyList<IPEndPoint> Listen { get; init; }

    /// <summary>
    /// The size of the blocks that each connection reads into. A reference to a frame keeps its entire block in memory.
    /// The frames of one block can exceed <see cref="PeerLinkOptions.ReceiveFramesMax"/>.
    /// </summary>
    public int ReceiveBufferBytes { get; init; } = ByteBlocks.BlockBytes;

    /// <summary>How long one attempt to connect may take.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time without traffic after which TCP sends keep-alive probes.</summary>
    public TimeSpan KeepAliveTime { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>On Linux, a connection ends if sent bytes stay unacknowledged for this time.</summary>
    public TimeSpan UserTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The certificates; null for none. With them, every link tries TLS first. The caller disposes them.
    /// </summary>
    public TlsEndpoint? Tls { get; init; }

    /// <summary>Whether incoming connections must use TLS, with a certificate from a trusted authority.</summary>
    public bool ListensWithTls { get; init; }

    /// <summary>Where this node may call a member without TLS.</summary>
    internal PlainLinks PlainLinks { get; init; }

    /// <summary>Gets the inquiry of a caller whose certificate names no member. It must not block or throw.</summary>
    internal Action<byte[]> HearStranger { get; init; } = static _ => { };

    /// <summary>
    /// Called instead of the wake when frames of at most <see cref="TakeFramesBytesMax"/> have arrived; null to wake.
    /// The receiving thread holds no lock, so the owner can take its events on that thread. It must not block or throw.
    /// </summary>
    public Action? TakeFrames { get; init; }

    /// <summary>The clock for all timeouts and waits.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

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
        if ((ListensWithTls || Tls is not null) && Tls?.Settings.AuthorityFile is null)
        {
            return "TLS between members needs a certificate and a trusted authority";
        }
        return ReceiveBufferBytes >= FrameCodec.HeaderBytes && ConnectTimeout > TimeSpan.Zero
            ? null
            : "every limit and timeout of the peer links must be positive";
    }
}
