using System.Buffers.Binary;
using System.Net.Sockets;
using Synod.Protocol.Etcd.Http2;

namespace Synod.LoadGenerator;

/// <summary>
/// An HTTP/2 connection of the load generator. It keeps one request in flight for each of its clients and never blocks;
/// the caller polls the socket.
/// </summary>
internal sealed partial class LoadConnection : IDisposable
{
    private const int ReceiveBytes = 256 << 10;

    // So large that the server never has to wait for a window update.
    private const int StreamWindowBytes = 16 << 20;
    private const int ConnectionWindowBytes = 1 << 30;
    private const int HeaderBlockBytesMax = 64 << 10;

    private readonly Socket _socket;
    private readonly LoadRun _run;
    private readonly SendBuffer _output = new();
    private readonly HpackDecoder _decoder = new();
    private readonly StreamSlots _slots;
    private readonly byte[] _input = new byte[ReceiveBytes];
    private readonly MemoryStream _headerBlock = new();
    private RequestHeaderEncoder? _encoder;
    private PeerSettings _settings = new();
    private bool _settingsSeen;
    private int _inputBytes;
    private int _nextStream = 1;
    private long _sendWindow = PeerSettings.WindowBytesInitial;
    private int _receivedSinceUpdate;
    private FrameHeader _openHeaders;
    private PlannedRequest? _heldBack;
    private long _heldSince;

    public LoadConnection(Socket socket, Uri endpoint, int clients, LoadRun run)
    {
        _socket = socket;
        _run = run;
        Endpoint = endpoint;
        _slots = new StreamSlots(clients);
        FrameReader.Preface.CopyTo(_output.Append(FrameReader.Preface.Length));
        Span<byte> settings = stackalloc byte[12];
        WriteSetting(settings, SettingId.EnablePush, 0);
        WriteSetting(settings[6..], SettingId.InitialWindowSize, StreamWindowBytes);
        _output.Append(new FrameHeader(settings.Length, FrameType.Settings, 0, 0), settings);
        SendWindowUpdate(ConnectionWindowBytes - PeerSettings.WindowBytesInitial);
    }

    public Uri Endpoint { get; }

    public Socket Socket => _socket;

    public int InFlight => _slots.InFlight;

    /// <summary>Whether bytes wait to be sent.</summary>
    public bool WantsToWrite => !_output.IsEmpty;

    /// <summary>Whether the server's settings have arrived. Before that, no request may be sent.</summary>
    public bool IsReady => _settingsSeen;

    /// <summary>The start of the oldest unanswered request; <see cref="long.MaxValue"/> if there is none.</summary>
    public long OldestStart() => Math.Min(_slots.OldestStart(), _heldBack is null ? long.MaxValue : _heldSince);

    /// <summary>Starts requests until all clients of this connection are busy.</summary>
    public void Fill(long now)
    {
        if (_run.IsOver)
        {
            _heldBack = null;
        }
        while (_settingsSeen && _slots.HasFree)
        {
            PlannedRequest request;
            if (_heldBack is { } held)
            {
                request = held;
            }
            else if (!_run.TryNext(out request))
            {
                return;
            }
            _heldBack = null;
            if (!TryStart(request, now))
            {
                // Retry when the server has enlarged its window.
                _heldBack = request;
                _heldSince = now;
                return;
            }
        }
    }

    /// <summary>Sends as many bytes as the socket accepts.</summary>
    public void Flush() => _output.Flush(_socket);

    /// <summary>Handles the received frames, and replaces finished requests with new ones.</summary>
    public void Receive()
    {
        var count = _socket.Receive(_input.AsSpan(_inputBytes), SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
        {
            return;
        }
        if (error != SocketError.Success)
        {
            throw new SocketException((int)error);
        }
        if (count == 0)
        {
            throw new LoadFailure($"{Endpoint.Authority} closed the connection");
        }
        _inputBytes += count;
        var now = _run.Now();
        ReadOnlySpan<byte> received = _input.AsSpan(0, _inputBytes);
        while (FrameReader.TryTake(ref received, out var header, out var payload))
        {
            Take(header, payload, now);
        }
        received.CopyTo(_input);
        _inputBytes = received.Length;
        Fill(now);
    }

    public void Dispose()
    {
        _socket.Dispose();
        _headerBlock.Dispose();
    }

    private bool TryStart(PlannedRequest request, long now)
    {
        var body = _run.Messages.Body(request);
        if (body.Length > _sendWindow)
        {
            return false;
        }
        if (_nextStream == int.MaxValue)
        {
            throw new LoadFailure($"{Endpoint.Authority}: the connection has no stream numbers left");
        }
        var block = _encoder!.Encode(request.IsPut ? RequestMessages.PutPath : RequestMessages.RangePath);
        var stream = _nextStream;
        _nextStream += 2;
        _sendWindow -= body.Length;
        _output.Append(new FrameHeader(block.Length, FrameType.Headers, FrameFlags.EndHeaders, stream), block);
        while (body.Length > _settings.FrameBytesMax)
        {
            _output.Append(new FrameHeader(_settings.FrameBytesMax, FrameType.Data, 0, stream),
                body[.._settings.FrameBytesMax]);
            body = body[_settings.FrameBytesMax..];
        }
        _output.Append(new FrameHeader(body.Length, FrameType.Data, FrameFlags.EndStream, stream), body);
        _slots.Open(stream, now, !request.IsPut);
        return true;
    }

    private void SendWindowUpdate(int increment)
    {
        Span<byte> payload = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(payload, increment);
        _output.Append(new FrameHeader(payload.Length, FrameType.WindowUpdate, 0, 0), payload);
    }

    private static void WriteSetting(Span<byte> target, ushort id, int value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(target, id);
        BinaryPrimitives.WriteInt32BigEndian(target[2..], value);
    }
}
