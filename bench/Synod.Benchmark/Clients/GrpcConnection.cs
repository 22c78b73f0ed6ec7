using System.Buffers.Binary;
using Google.Protobuf;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using Synod.LoadGenerator;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Benchmark.Clients;

/// <summary>
/// Any gRPC call over HTTP/2 without TLS. Grpc.Net.Client would take more processor time than the servers.
/// </summary>
internal abstract class GrpcConnection : Connection
{
    private const int WindowBytes = 1 << 30;

    private readonly Dictionary<int, GrpcCall> _calls = [];
    private readonly List<GrpcCall> _blocked = [];
    private readonly HpackDecoder _decoder = new();
    private readonly RequestHeaderEncoder _encoder;
    private PeerSettings _settings = new();
    private long _window = PeerSettings.WindowBytesInitial;
    private int _unacknowledged;
    private int _nextStream = 1;

    protected GrpcConnection(Target target)
        : base(target, Port.Etcd)
    {
        _encoder =
            new RequestHeaderEncoder(target.Cluster.AddressOf(Port.Etcd, target.Node), HpackDecoder.TableBytesDefault);
        Write(FrameReader.Preface);
        Span<byte> setting = stackalloc byte[6];
        BinaryPrimitives.WriteUInt16BigEndian(setting, SettingId.InitialWindowSize);
        BinaryPrimitives.WriteInt32BigEndian(setting[2..], WindowBytes);
        Output.Append(new FrameHeader(setting.Length, FrameType.Settings, 0, 0), setting);
        EnlargeWindow(WindowBytes - PeerSettings.WindowBytesInitial);
    }

    public GrpcCall Open(string path)
    {
        var call = new GrpcCall(_nextStream);
        _nextStream += 2;
        _calls.Add(call.Stream, call);
        var block = _encoder.Encode(path);
        Output.Append(new FrameHeader(block.Length, FrameType.Headers, FrameFlags.EndHeaders, call.Stream), block);
        return call;
    }

    /// <summary>Sends a message, and returns the next one of the server.</summary>
    public Task<T> AskAsync<T>(GrpcCall call, IMessage request, bool isLast = false)
        where T : IMessage, new()
    {
        call.Add(request, isLast);
        if (!TrySend(call))
        {
            _blocked.Add(call);
        }
        return call.ReadAsync<T>();
    }

    public Task<T> CallAsync<T>(string path, IMessage request)
        where T : IMessage, new() => AskAsync<T>(Open(path), request, isLast: true);

    protected override int Take(ReadOnlyMemory<byte> input)
    {
        var rest = input.Span;
        if (!FrameReader.TryTake(ref rest, out var header, out var payload))
        {
            return 0;
        }
        switch (header.Type)
        {
            case FrameType.Data:
                Acknowledge(payload.Length);
                _calls[header.StreamId].Take(FrameReader.Content(header, payload));
                break;
            case FrameType.Headers:
                TakeHeaders(header, payload);
                break;
            case FrameType.Settings when !header.Has(FrameFlags.Ack):
                _settings.Apply(payload);
                Output.Append(new FrameHeader(0, FrameType.Settings, FrameFlags.Ack, 0), []);
                _blocked.RemoveAll(TrySend);
                break;
            case FrameType.Ping when !header.Has(FrameFlags.Ack):
                Output.Append(new FrameHeader(payload.Length, FrameType.Ping, FrameFlags.Ack, 0), payload);
                break;
            case FrameType.WindowUpdate:
                TakeCredit(header.StreamId, FrameReader.Number(header, payload));
                break;
            case FrameType.GoAway:
            case FrameType.RstStream when _calls.ContainsKey(header.StreamId):
                throw new BenchmarkException($"the server has sent {header.Type}");
            default:
                break;
        }
        return input.Length - rest.Length;
    }

    private void TakeHeaders(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        var head = new ResponseHead();
        _decoder.Decode(FrameReader.Content(header, payload), ref head);
        if (header.Has(FrameFlags.EndStream))
        {
            _calls.Remove(header.StreamId);
            if (head.GrpcStatus != 0)
            {
                throw new BenchmarkException($"{GrpcStatusNames.Of(head.GrpcStatus)}: {head.GrpcMessage}");
            }
        }
    }

    private void TakeCredit(int stream, uint bytes)
    {
        if (stream == 0)
        {
            _window += bytes;
        }
        else if (_calls.TryGetValue(stream, out var call))
        {
            call.Credit += bytes;
        }
        _blocked.RemoveAll(TrySend);
    }

    private bool TrySend(GrpcCall call)
    {
        while (!call.Unsent.IsEmpty)
        {
            var allowed = Math.Min(_window, _settings.StreamWindowBytes + call.Credit);
            var length = (int)Math.Min(allowed, Math.Min(call.Unsent.Length, _settings.FrameBytesMax));
            if (length <= 0)
            {
                return false;
            }
            var flags = call.IsEnding && length == call.Unsent.Length ? FrameFlags.EndStream : default;
            Output.Append(new FrameHeader(length, FrameType.Data, flags, call.Stream), call.Unsent.Span[..length]);
            call.Unsent = call.Unsent[length..];
            call.Credit -= length;
            _window -= length;
        }
        return true;
    }

    private void Acknowledge(int bytes)
    {
        _unacknowledged += bytes;
        if (_unacknowledged > WindowBytes / 2)
        {
            EnlargeWindow(_unacknowledged);
            _unacknowledged = 0;
        }
    }

    private void EnlargeWindow(int bytes)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, bytes);
        Output.Append(new FrameHeader(payload.Length, FrameType.WindowUpdate, 0, 0), payload);
    }
}
