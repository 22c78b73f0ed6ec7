using Synod.Contracts.Frames;
using Synod.Contracts.Messages;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq;

/// <summary>Sends one <see cref="HandshakeKind.Inquiry"/> over a connection of its own.</summary>
internal static class ZeroMqInquiry
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns the body of the answer. It waits until the node answers or the call is cancelled.</summary>
    /// <param name="endpoint">The peer port of a node, as ZeroMQ writes it.</param>
    /// <param name="body">The body of the Inquiry.</param>
    /// <param name="keys">The key pair of this node and the public key of the other one; null without CURVE.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="IOException">The node refuses; the message has the reason.</exception>
    /// <exception cref="ZeroMqException">ZeroMQ is not installed.</exception>
    public static async Task<byte[]> AskAsync(
        string endpoint, byte[] body, (string Secret, string Public, string Peer)? keys, CancellationToken cancellation)
    {
        using var context = new ZmqContext();
        using var socket = new ZmqSocket(context, ZmqSocketType.Dealer);
        socket.Set(ZmqOption.MessageBytesMax, 2L * HandshakeCodec.InquiryBytesMax);
        if (keys is var (secret, own, peer))
        {
            socket.Set(ZmqOption.CurveSecretKey, secret);
            socket.Set(ZmqOption.CurvePublicKey, own);
            socket.Set(ZmqOption.CurveServerKey, peer);
        }
        if (!socket.Connect(endpoint))
        {
            throw new IOException(ZmqError.Last());
        }
        socket.TrySend(HandshakeCodec.WriteInquiry(body));
        var blocks = new ByteBlocks();
        ZmqPart answer;
        while (!socket.TryReceive(blocks, out answer))
        {
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
        var decoding = HandshakeCodec.Decode(answer.Bytes.Span, out var message, out _);
        return message.Body ?? throw new IOException(HandshakeRefusal.Of(decoding, message, answer.Bytes.Span).Reason);
    }
}
