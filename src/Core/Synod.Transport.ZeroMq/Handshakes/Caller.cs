using Synod.Contracts.Frames;
using Synod.Transport.ZeroMq.Links;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Handshakes;

/// <summary>
/// One incoming connection. libzmq gives each connection a new routing id. The result of the handshake is therefore
/// valid for all later messages with this id.
/// </summary>
internal sealed class Caller(Listener listener, ReadOnlyMemory<byte> id, int connection, string? user) : IRoute
{
    /// <summary>The file descriptor of the connection. libzmq reports it when the connection ends.</summary>
    public int Connection => connection;

    /// <summary>The member that the key of the connection belongs to, or null without CURVE.</summary>
    public string? User => user;

    /// <summary>When the handshake must be complete.</summary>
    public TimeSpan Deadline { get; init; }

    /// <summary>The Hello of the caller, once it is accepted.</summary>
    public Hello? Hello { get; set; }

    public Session? Session { get; set; }

    /// <summary>Whether all further messages are discarded.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Whether the connection has ended.</summary>
    public bool IsLost { get; set; }

    public bool IsHandshaking => Session is null && !IsClosed;

    public string Remote => "an incoming ZeroMQ connection";

    public ZmqSend TrySend(ReadOnlySpan<byte> envelope, ReadOnlySpan<byte> frames) =>
        listener.TrySend(id, envelope, frames);

    /// <summary>
    /// A ROUTER socket cannot close a single connection. An empty message asks the other end to close it. Later
    /// messages are discarded.
    /// </summary>
    public void Close(SessionEnd how)
    {
        if (!IsClosed)
        {
            IsClosed = true;
            listener.SendEnd(this);
        }
    }
}
