namespace Synod.Contracts.Frames;

/// <summary>
/// The purpose of a frame. A reader skips unknown kinds, because a later feature level can add kinds within the same
/// protocol version.
/// </summary>
internal enum FrameKind : byte
{
    /// <summary>Never sent, so that zeroed memory is not a valid frame.</summary>
    None = 0,

    /// <summary>A packet of the engine; opaque to the transport.</summary>
    Payload = 1,

    /// <summary>
    /// The sender refuses the peer and closes the connection. The payload is a <see cref="RefusalText"/>.
    /// </summary>
    Refusal = 2,

    /// <summary>
    /// The sender shuts down normally and closes the connection. The payload is empty. A version that does not know
    /// this kind still sees the closed connection.
    /// </summary>
    Goodbye = 3,
}
