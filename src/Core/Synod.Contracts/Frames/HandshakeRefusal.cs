namespace Synod.Contracts.Frames;

/// <summary>Why a handshake fails. The rate of log lines is limited for each kind separately.</summary>
internal enum RefusalKind
{
    /// <summary>The other node belongs to another cluster.</summary>
    WrongCluster,

    /// <summary>The node connected to itself.</summary>
    Self,

    /// <summary>Another node than the expected one answered.</summary>
    WrongNode,

    /// <summary>The other node is not a member.</summary>
    UnknownNode,

    /// <summary>The member with the higher number connected, but only the one with the lower number may.</summary>
    WrongDirection,

    /// <summary>This version does not know the lane.</summary>
    UnknownLane,

    /// <summary>The other node uses an unsupported protocol version.</summary>
    UnknownVersion,

    /// <summary>The message is not a valid handshake message.</summary>
    Malformed,

    /// <summary>The connection came too soon after an earlier refusal.</summary>
    HeldOff,

    /// <summary>The refusing node has not processed earlier connections yet.</summary>
    Busy,

    /// <summary>The handshake took too long.</summary>
    TimedOut,

    /// <summary>The other node refused.</summary>
    ByPeer,

    /// <summary>The other node runs a release before the predecessor of this one.</summary>
    OldRelease,
}

/// <summary>The refusal of a connection.</summary>
/// <param name="Kind">The kind, which limits the rate of log lines.</param>
/// <param name="Reason">The reason that the other node receives.</param>
internal sealed record HandshakeRefusal(RefusalKind Kind, string Reason)
{
    /// <summary>The refusal while the owner has not processed earlier connections.</summary>
    public static HandshakeRefusal Busy { get; } = new(
        RefusalKind.Busy, "this node has not yet processed earlier connections; try again later");

    /// <summary>The refusal of a connection that comes too soon after an earlier refusal.</summary>
    public static HandshakeRefusal HeldOff(string reason) =>
        new(RefusalKind.HeldOff, $"no new connection yet after a refusal: {reason}");

    /// <summary>The refusal for an unexpected message, or the refusal that the other node sent.</summary>
    /// <param name="decoding">
    /// The result of decoding. Incomplete means that the other node closed the connection.
    /// </param>
    /// <param name="message">The message, if it is complete.</param>
    /// <param name="bytes">All received bytes.</param>
    public static HandshakeRefusal Of(
        HandshakeDecoding decoding, in HandshakeMessage message, ReadOnlySpan<byte> bytes) =>
        decoding switch
        {
            HandshakeDecoding.Whole when message.Kind == HandshakeKind.Refusal =>
                new HandshakeRefusal(RefusalKind.ByPeer, message.Reason ?? ""),
            HandshakeDecoding.UnknownVersion => new HandshakeRefusal(
                RefusalKind.UnknownVersion,
                $"protocol version {HandshakeCodec.VersionOf(bytes)} is not supported, only version "
                + $"{HandshakeCodec.Version}; run compatible versions of Synod"),
            HandshakeDecoding.Foreign => new HandshakeRefusal(
                RefusalKind.Malformed, "the address is not a Synod peer port"),
            HandshakeDecoding.Incomplete => new HandshakeRefusal(
                RefusalKind.Malformed, "the connection was closed during the handshake"),
            _ => new HandshakeRefusal(RefusalKind.Malformed, $"the handshake message is malformed ({decoding})"),
        };
}
