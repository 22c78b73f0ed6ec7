using System.Diagnostics;
using System.Globalization;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Contracts.Messages;
using Synod.Transport.ZeroMq.Links;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.Tests.World;

/// <summary>A ZeroMQ socket on which a test writes the peer protocol by hand, so that it can also break it.</summary>
internal sealed class RawDealer : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly ByteBlocks _blocks = new();
    private readonly ZmqContext _context = new();
    private readonly ZmqSocket _socket;

    /// <summary>Connects to a node. The socket keeps at most this number of messages that were not read.</summary>
    public RawDealer(int port, int messagesMax = 1000)
    {
        _socket = new ZmqSocket(_context, ZmqSocketType.Dealer);
        _socket.Set(ZmqOption.ReceiveHighWaterMark, messagesMax);
        Assert.True(_socket.Connect(string.Create(CultureInfo.InvariantCulture, $"tcp://127.0.0.1:{port}")));
    }

    public static Hello HelloOf(uint from, uint to, PeerLane lane = PeerLane.Data) =>
        new(PeerWorld.Cluster, from, to, (byte)lane, 40 + from, LinkLevel.Own, PeerWorld.IdentityOf(from).Bits);

    /// <summary>Connects as <paramref name="from"/> and completes the handshake.</summary>
    public static RawDealer Connected(int port, uint from, uint to, int messagesMax = 1000)
    {
        var peer = new RawDealer(port, messagesMax);
        peer.Write(HandshakeCodec.Write(HelloOf(from, to)));
        Assert.Equal(HandshakeKind.Hello, peer.ReadHandshake().Kind);
        peer.Write(HandshakeCodec.WriteWelcome());
        return peer;
    }

    /// <summary>A message with one frame.</summary>
    public static byte[] Message(ulong number, byte[] payload)
    {
        var message = new byte[Envelope.Bytes + FrameCodec.HeaderBytes + payload.Length];
        new Envelope(number, 100, 100_000).Write(message);
        FrameCodec.Write(message.AsSpan(Envelope.Bytes), FrameKind.Payload, payload);
        return message;
    }

    public void Write(byte[] message) => Assert.Equal(ZmqSend.Sent, _socket.TrySend(message));

    public ReadOnlyMemory<byte> Read()
    {
        var start = Stopwatch.GetTimestamp();
        ZmqPart part;
        while (!_socket.TryReceive(_blocks, out part))
        {
            Assert.True(Stopwatch.GetElapsedTime(start) < Deadline, "no message has arrived");
            Thread.Yield(); // libzmq receives on a thread of its own.
        }
        return part.Bytes;
    }

    /// <summary>Reads until the other end closes the session.</summary>
    public void ReadToEnd()
    {
        while (!Read().IsEmpty)
        {
        }
    }

    public HandshakeMessage ReadHandshake()
    {
        Assert.Equal(HandshakeDecoding.Whole, HandshakeCodec.Decode(Read().Span, out var message, out _));
        return message;
    }

    public void Dispose()
    {
        _socket.Close(TimeSpan.FromSeconds(1));
        _context.Dispose();
    }
}
