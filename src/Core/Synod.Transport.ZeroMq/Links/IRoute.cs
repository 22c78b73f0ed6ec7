using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>How a session ended. The dialer waits longer after a refusal.</summary>
internal enum SessionEnd
{
    Lost,
    Refused,
}

/// <summary>
/// The way to the other end of one connection: a DEALER socket, or one routing id of a ROUTER socket. A route never
/// leads to a later connection. Otherwise frames could reach a restarted peer that has not completed its handshake.
/// </summary>
internal interface IRoute
{
    /// <summary>The address of the other end, for the log.</summary>
    string Remote { get; }

    ZmqSend TrySend(ReadOnlySpan<byte> envelope, ReadOnlySpan<byte> frames);

    /// <summary>Ends the connection. The other end still receives what was sent.</summary>
    void Close(SessionEnd how);
}
