using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Synod.LoadGenerator;
using Synod.Protocol.Etcd.Http2;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.FanOut;

/// <summary>
/// An HTTP/2 connection with many watch streams. It parses frames itself, because a thousand streams of a complete
/// client would take more processor time than the servers.
/// </summary>
internal sealed class WatchConnection : IDisposable
{
    private const string WatchPath = "/etcdserverpb.Watch/Watch";
    private const int GrpcPrefixBytes = 5;
    private const int ReceiveBytes = 256 << 10;
    private const int StreamWindowBytes = 16 << 20;
    private const int ConnectionWindowBytes = 1 << 30;

    private readonly SendBuffer _output = new();
    private readonly byte[] _input = new byte[ReceiveBytes];
    private readonly Dictionary<int, byte[]> _incompleteMessages = [];
    private readonly Action<long, long> _seen;
    private int _inputBytes;

    /// <param name="endpoint">The server.</param>
    /// <param name="watches">The number of streams, each with one watcher.</param>
    /// <param name="key">The watched key.</param>
    /// <param name="seen">Called for each event, with the time of the put and of the arrival.</param>
    public WatchConnection(Uri endpoint, int watches, ByteString key, Action<long, long> seen)
    {
        _seen = seen;
        Socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        Socket.Connect(endpoint.Host, endpoint.Port);
        Socket.Blocking = false;
        FrameReader.Preface.CopyTo(_output.Append(FrameReader.Preface.Length));
        Span<byte> settings = stackalloc byte[6];
        BinaryPrimitives.WriteUInt16BigEndian(settings, SettingId.InitialWindowSize);
        BinaryPrimitives.WriteInt32BigEndian(settings[2..], StreamWindowBytes);
        _output.Append(new FrameHeader(settings.Length, FrameType.Settings, 0, 0), settings);
        Span<byte> window = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(window, ConnectionWindowBytes - PeerSettings.WindowBytesInitial);
        _output.Append(new FrameHeader(window.Length, FrameType.WindowUpdate, 0, 0), window);
        OpenStreams(endpoint, watches, key);
    }

    public Socket Socket { get; }

    /// <summary>The number of watchers that the server has created.</summary>
    public int Created { get; private set; }

    public void Flush() => _output.Flush(Socket);

    /// <summary>Handles the received frames.</summary>
    public void Receive()
    {
        var count = Socket.Receive(_input.AsSpan(_inputBytes), SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
        {
            return;
        }
        if (error != SocketError.Success || count == 0)
        {
            throw new IOException($"a watch connection broke: {(count == 0 ? "closed" : error)}");
        }
        var now = System.Diagnostics.Stopwatch.GetTimestamp();
        _inputBytes += count;
        ReadOnlySpan<byte> received = _input.AsSpan(0, _inputBytes);
        while (FrameReader.TryTake(ref received, out var header, out var payload))
        {
            Take(header, payload, now);
        }
        received.CopyTo(_input);
        _inputBytes = received.Length;
    }

    public void Dispose() => Socket.Dispose();

    private void OpenStreams(Uri endpoint, int watches, ByteString key)
    {
        var create = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key } };
        byte[] body = [0, 0, 0, 0, (byte)create.CalculateSize(), .. create.ToByteArray()];
        var encoder = new RequestHeaderEncoder(endpoint.Authority, 0);
        for (var number = 0; number < watches; number++)
        {
            var block = encoder.Encode(WatchPath);
            var stream = (2 * number) + 1;
            _output.Append(new FrameHeader(block.Length, FrameType.Headers, FrameFlags.EndHeaders, stream), block);
            _output.Append(new FrameHeader(body.Length, FrameType.Data, 0, stream), body);
        }
    }

    private void Take(FrameHeader header, ReadOnlySpan<byte> payload, long now)
    {
        switch (header.Type)
        {
            case FrameType.Data:
                TakeData(header.StreamId, FrameReader.Content(header, payload), now);
                break;
            case FrameType.Settings when !header.Has(FrameFlags.Ack):
                _output.Append(new FrameHeader(0, FrameType.Settings, FrameFlags.Ack, 0), []);
                break;
            case FrameType.Ping when !header.Has(FrameFlags.Ack):
                _output.Append(new FrameHeader(payload.Length, FrameType.Ping, FrameFlags.Ack, 0), payload);
                break;
            case FrameType.RstStream or FrameType.GoAway:
                throw new IOException($"the server sent {header.Type}: {Encoding.ASCII.GetString(payload)}");
            default:
                break;
        }
    }

    private void TakeData(int stream, ReadOnlySpan<byte> content, long now)
    {
        if (_incompleteMessages.Remove(stream, out var incomplete))
        {
            content = (byte[])[.. incomplete, .. content];
        }
        while (content.Length >= GrpcPrefixBytes)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(content[1..]);
            if (content.Length - GrpcPrefixBytes < length)
            {
                break;
            }
            See(WatchResponse.Parser.ParseFrom(content.Slice(GrpcPrefixBytes, length)), now);
            content = content[(GrpcPrefixBytes + length)..];
        }
        if (!content.IsEmpty)
        {
            _incompleteMessages[stream] = content.ToArray();
        }
    }

    private void See(WatchResponse response, long now)
    {
        Created += response.Created ? 1 : 0;
        foreach (var seen in response.Events)
        {
            var parts = seen.Kv.Value.ToStringUtf8().Split(' ');
            _seen(long.Parse(parts[0], CultureInfo.InvariantCulture), now);
        }
    }
}
