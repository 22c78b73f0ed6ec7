using Synod.Transport.ZeroMq.Links;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Handshakes;

/// <summary>The options of all sockets that connect members.</summary>
internal static class SocketOptions
{
    /// <summary>The domain of the authentication handler. libzmq calls the handler only if a domain is set.</summary>
    private const string Domain = "synod";

    public static ZmqSocket Open(ZmqSocketType type, LinkContext context)
    {
        var options = context.Options;
        var socket = new ZmqSocket(context.Loop.Context, type);
        socket.Set(ZmqOption.SendHighWaterMark, options.MessagesMax);
        socket.Set(ZmqOption.ReceiveHighWaterMark, options.MessagesMax);
        socket.Set(ZmqOption.MessageBytesMax, (long)options.LongestMessageBytes);
        socket.Set(ZmqOption.HandshakeInterval, (int)options.HandshakeTimeout.TotalMilliseconds);
        socket.Set(ZmqOption.HeartbeatInterval, (int)options.HeartbeatInterval.TotalMilliseconds);
        socket.Set(ZmqOption.HeartbeatTimeout, (int)options.HeartbeatTimeout.TotalMilliseconds);
        if (options.Keys is { } keys)
        {
            socket.Set(ZmqOption.CurvePublicKey, keys.Members[options.Self]);
            socket.Set(ZmqOption.CurveSecretKey, keys.SecretKey);
            socket.Set(ZmqOption.ZapDomain, Domain);
        }
        return socket;
    }
}
