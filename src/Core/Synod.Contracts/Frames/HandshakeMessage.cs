namespace Synod.Contracts.Frames;

/// <summary>
/// The kind of a handshake message. The dialing node sends a Hello, the other node answers with its own Hello, and the
/// dialing node confirms with a Welcome. Either node can send a Refusal instead.
/// </summary>
internal enum HandshakeKind : byte
{
    /// <summary>Never sent.</summary>
    None = 0,

    /// <summary>Identifies the sender and the node that it expects at the other end.</summary>
    Hello = 1,

    /// <summary>Gives the reason why the sender closes the connection. Its layout never changes.</summary>
    Refusal = 2,

    /// <summary>The dialing node accepts the other's Hello. Frames can follow immediately.</summary>
    Welcome = 3,

    /// <summary>
    /// Sent instead of a Hello, and answered by another Inquiry; then the connection ends. Nodes use it to find their
    /// cluster, so the sender need not be a known member.
    /// </summary>
    Inquiry = 4,
}

/// <summary>The contents of a Hello.</summary>
/// <param name="ClusterId">The sender's cluster.</param>
/// <param name="From">The sender's node number.</param>
/// <param name="To">The number of the node that the sender expects at the other end.</param>
/// <param name="Lane">The lane that this connection carries.</param>
/// <param name="Incarnation">The sender's incarnation, as assigned by the cluster.</param>
/// <param name="FeatureLevel">The highest feature level that the sender supports.</param>
/// <param name="Identity">The identity of the sender's data directory.</param>
internal readonly record struct Hello(
    ulong ClusterId, uint From, uint To, byte Lane, uint Incarnation, uint FeatureLevel, UInt128 Identity);

/// <summary>One message of the handshake.</summary>
/// <param name="Kind">The kind of the message.</param>
/// <param name="Hello">In a Hello: its contents.</param>
/// <param name="Reason">In a Refusal: the reason.</param>
internal readonly record struct HandshakeMessage(HandshakeKind Kind, Hello Hello, string? Reason)
{
    /// <summary>In an Inquiry: its body, which only the host understands.</summary>
    public byte[]? Body { get; init; }
}

/// <summary>The result of decoding a handshake message.</summary>
internal enum HandshakeDecoding
{
    /// <summary>A complete message with the correct checksum.</summary>
    Whole,

    /// <summary>More bytes are needed.</summary>
    Incomplete,

    /// <summary>The bytes belong to another protocol.</summary>
    Foreign,

    /// <summary>The sender uses a protocol version that this code does not support.</summary>
    UnknownVersion,

    /// <summary>The length exceeds the limit, or is too short for the kind.</summary>
    BadLength,

    /// <summary>The checksum is wrong.</summary>
    Damaged,

    /// <summary>This protocol version has no such kind.</summary>
    UnknownKind,
}
