using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Synod.Api.Etcd.Direct;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>The response on one stream, as far as it has arrived.</summary>
internal sealed class Response : IHeaderSink
{
    public Dictionary<string, string> Fields { get; } = [];

    public List<byte> Body { get; } = [];

    public long Granted { get; set; }

    public bool HasEnded { get; set; }

    public uint? Reset { get; set; }

    public void Field(scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value) =>
        Fields.Add(Encoding.ASCII.GetString(name), Encoding.ASCII.GetString(value));
}

/// <summary>An HTTP/2 client that opens its windows only on request, and checks every frame of the server.</summary>
internal sealed class StrictClient : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly CancellationTokenSource _deadline = new(Deadlines.Call);
    private readonly HpackDecoder _decoder = new();
    private readonly Queue<(ushort Id, int Value)> _unacknowledged = new();
    private readonly Dictionary<int, Response> _responses = [];
    private NetworkStream? _stream;
    private bool _hasSettings;
    private bool _expectsTableSize;

    public RequestFrames Frames { get; } = new();

    /// <summary>The bytes that the server may still send on the connection.</summary>
    public long Window { get; private set; } = PeerSettings.WindowBytesInitial;

    /// <summary>The bytes that this client may still send on the connection.</summary>
    public long SendWindow { get; set; } = PeerSettings.WindowBytesInitial;

    public int StreamWindow { get; private set; } = PeerSettings.WindowBytesInitial;

    public int Pongs { get; private set; }

    public (int LastStream, uint Code)? GoAway { get; private set; }

    public Response this[int stream] =>
        _responses.TryGetValue(stream, out var response) ? response : _responses[stream] = new Response();

    public static async Task<StrictClient> ConnectAsync(RunningApi api)
    {
        var client = new StrictClient();
        await client._socket.ConnectAsync(IPAddress.Loopback, new Uri(api.Address).Port);
        client._stream = new NetworkStream(client._socket);
        client.Frames.Bytes.Append(FrameReader.Preface);
        client.Set(SettingId.MaxFrameSize, 1 << 22); // As gRPC's C core does. Kestrel must not use it.
        return client;
    }

    public void Set(ushort id, int value)
    {
        Frames.Setting(id, value);
        _unacknowledged.Enqueue((id, value));
    }

    public void Grant(int stream, int bytes)
    {
        Frames.Bytes.WindowUpdate(stream, bytes);
        if (stream == 0)
        {
            Window += bytes;
        }
        else
        {
            this[stream].Granted += bytes;
        }
    }

    /// <summary>Sends the written frames, and reads until the condition holds.</summary>
    public async Task UntilAsync(Func<bool> condition)
    {
        await _stream!.WriteAsync(Frames.Take(), _deadline.Token);
        while (!condition())
        {
            await ReadFrameAsync();
        }
    }

    /// <summary>Waits until the server has read all written frames.</summary>
    public Task PingAsync()
    {
        var expected = Pongs + 1;
        Frames.Bytes.Frame(FrameType.Ping, 0, 0, new byte[8]);
        return UntilAsync(() => Pongs == expected);
    }

    /// <summary>Reads until the server closes the connection.</summary>
    public Task ClosedAsync() => Assert.ThrowsAnyAsync<IOException>(() => UntilAsync(() => false));

    public void Dispose()
    {
        _stream?.Dispose();
        _socket.Dispose();
        _deadline.Dispose();
    }

    private async Task<(FrameHeader Header, byte[] Payload)> NextAsync()
    {
        var start = new byte[FrameHeader.Bytes];
        await _stream!.ReadExactlyAsync(start, _deadline.Token);
        var header = FrameHeader.Read(start);
        var payload = new byte[header.Length];
        await _stream.ReadExactlyAsync(payload, _deadline.Token);
        return (header, payload);
    }

    private async Task ReadFrameAsync()
    {
        var (header, payload) = await NextAsync();
        Assert.True(_hasSettings || header is { Type: FrameType.Settings, Flags: 0 });
        _hasSettings = true;
        var response = this[header.StreamId];
        switch (header.Type)
        {
            case FrameType.Headers:
                for (var last = header; !last.Has(FrameFlags.EndHeaders);)
                {
                    (last, var more) = await NextAsync();
                    Assert.Equal((FrameType.Continuation, header.StreamId), (last.Type, last.StreamId));
                    payload = [.. payload, .. more];
                }
                Assert.True(!_expectsTableSize || payload[0] == 0x20, "The block does not begin with the table's size.");
                _expectsTableSize = false;
                _decoder.Decode(payload, ref response);
                Assert.Equal(0, _decoder.Table.Count);
                break;
            case FrameType.Data:
                Assert.Contains(":status", response.Fields);
                Window -= payload.Length;
                response.Body.AddRange(payload);
                Assert.True(Window >= 0 && response.Body.Count <= StreamWindow + response.Granted);
                break;
            case FrameType.Settings when header.Has(FrameFlags.Ack):
                var (id, value) = _unacknowledged.Dequeue();
                StreamWindow = id == SettingId.InitialWindowSize ? value : StreamWindow;
                _expectsTableSize |= id == SettingId.HeaderTableSize;
                break;
            case FrameType.WindowUpdate when header.StreamId == 0:
                SendWindow += FrameReader.Number(header, payload);
                break;
            case FrameType.Ping:
                Pongs++;
                break;
            case FrameType.RstStream:
                response.Reset = FrameReader.Number(header, payload);
                break;
            case FrameType.GoAway:
                GoAway = (
                    BinaryPrimitives.ReadInt32BigEndian(payload), BinaryPrimitives.ReadUInt32BigEndian(payload.AsSpan(4)));
                break;
        }
        if (header.Type is FrameType.Headers or FrameType.Data)
        {
            Assert.False(response.HasEnded);
            response.HasEnded = header.Has(FrameFlags.EndStream);
        }
    }
}
