using System.Net;
using System.Text;
using Synod.Api.Etcd.Hosting;
using Synod.Engine.Requests;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>Runs a <see cref="StreamSplitter"/>. Any thread may call it.</summary>
internal interface IConnectionOwner
{
    /// <summary>The address of the client, if it has one.</summary>
    IPAddress? Address => null;

    /// <summary>Asks for a call of <see cref="StreamSplitter.Fill"/> soon. It must not block.</summary>
    /// <param name="isWrite">Whether the first of these calls is a write.</param>
    void CallsEnded(bool isWrite);

    /// <summary>Runs an action while no other thread uses the splitter, and then sends its output.</summary>
    void Run(Action action);
}

/// <summary>
/// Divides the streams of an HTTP/2 connection between direct calls and Kestrel, and merges their frames again. Kestrel
/// sees a valid connection with some stream numbers missing. It still handles settings, pings and timeouts. This class
/// has no I/O: bytes go in, and bytes for both sides come out. See decision 0023.
/// </summary>
internal sealed class StreamSplitter
{
    /// <summary>
    /// Kestrel gets at least one call in this time, if there are any. Otherwise it would close a busy connection as idle.
    /// </summary>
    public static readonly TimeSpan KestrelCallInterval = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The client's frames wait while Kestrel has this many bytes to read. Otherwise one packet of compressed headers
    /// could become hundreds of megabytes of literals.
    /// </summary>
    public const int KestrelFullBytes = 128 * 1024;

    /// <summary>The client gets its connection window back in parts of this size, a quarter of the smallest one.</summary>
    private const int ReturnedBytesMin = 16 * 1024;

    private readonly ClientOutput _output = new();
    private readonly RequestHead _head = new();
    private readonly PooledBuffer _block = new();
    private readonly KestrelRelay _kestrel;
    private readonly DirectCalls _calls;
    private readonly StreamErrors _errors;
    private readonly TimeProvider _time;
    private FrameHeader? _unfinishedBlock;
    private bool _hasSettings;
    private int _lastStream;
    private int _lastKestrelStream;
    private long _lastKestrelCall;
    private bool _isKestrelIdle;
    private bool _hasKestrelEnded;
    private int _unreturned;

    /// <summary>
    /// The decoded bytes of headers that Kestrel did not get, since <see cref="FromClient"/> was called.
    /// </summary>
    private int _discardedBytes;

    /// <param name="service">Admits and executes direct calls.</param>
    /// <param name="ofCertificate">The caller of requests without a token.</param>
    /// <param name="owner">The owner of this object.</param>
    public StreamSplitter(DirectService service, Caller ofCertificate, IConnectionOwner owner)
    {
        _kestrel = new KestrelRelay(_output, ToKestrel);
        _calls = new DirectCalls(service, ofCertificate, _output, owner);
        _errors = new StreamErrors(_output, _calls, _kestrel);
        _time = service.Time;
        _lastKestrelCall = _time.GetTimestamp();
        ToKestrel.Append(FrameReader.Preface);
    }

    public PooledBuffer ToClient => _output.Bytes;

    public PooledBuffer ToKestrel { get; } = new();

    /// <summary>Whether Kestrel has sent its settings. Before that, <see cref="FromClient"/> must not be called.</summary>
    public bool HasBegun => _kestrel.HasBegun;

    /// <summary>Whether a direct call was admitted. If the cluster has users, the client is one of them.</summary>
    public bool HadDirectCall => _kestrel.LastDirectStream != 0;

    /// <summary>Whether the connection has ended. <see cref="ToClient"/> can still have its last frames.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>
    /// Whether <see cref="FromClient"/> takes no more frames until <see cref="ToKestrel"/> is sent. Discarded headers
    /// count too, because they are as expensive to decode.
    /// </summary>
    public bool IsKestrelFull => ToKestrel.Length + _discardedBytes >= KestrelFullBytes;

    /// <summary>The bytes that count in <see cref="StreamMemory"/>.</summary>
    public StreamBytes CountStreamBytes()
    {
        var unread = _calls.UnsentBytes + _kestrel.Responses.UnreadBytes;
        return new StreamBytes(unread + _kestrel.Responses.RunningBytes + _kestrel.HeldBytes, unread);
    }

    /// <inheritdoc cref="IStreamHolder.CountAnswer"/>
    public void CountAnswer(int stream, int bytes) => _kestrel.Responses.CountAnswer(stream, bytes);

    /// <inheritdoc cref="OpenResponses.TakeBody"/>
    public DirectBody? TakeBody(int stream) => IsClosed ? null : _kestrel.Responses.TakeBody(stream, _output);

    /// <summary>
    /// Takes the complete frames among bytes of the client until <see cref="IsKestrelFull"/>, and returns their length.
    /// The caller removes the preface first.
    /// </summary>
    public int FromClient(ReadOnlySpan<byte> bytes)
    {
        _isKestrelIdle = _time.GetElapsedTime(_lastKestrelCall) >= KestrelCallInterval;
        _discardedBytes = 0;
        var taken = Take(bytes, isFromClient: true);
        _head.Release();
        return taken;
    }

    /// <summary>The bytes of incomplete headers and requests. The client's next byte can complete all of them.</summary>
    public long UnparsedBytes => _block.Length + _calls.UnparsedBytes;

    /// <summary>Takes the complete frames among bytes of Kestrel, and returns their length.</summary>
    public int FromKestrel(ReadOnlySpan<byte> bytes) => Take(bytes, isFromClient: false);

    /// <summary>Adds waiting frames to <see cref="ToClient"/>. Call it after each input and after each send.</summary>
    public void Fill()
    {
        _calls.RespondToEnded();
        if (IsClosed)
        {
            _output.DiscardCancelled();
        }
        else
        {
            _output.Fill();
            IsClosed = _hasKestrelEnded && !_calls.HasOpen && !_output.HasSources;
        }
    }

    /// <summary>
    /// Notes the end of Kestrel's frames. Kestrel does not wait for direct calls or for the client's window. So after a
    /// graceful end, the connection stays open until all responses are sent. The owner must limit that time.
    /// </summary>
    public void KestrelEnded()
    {
        _hasKestrelEnded = true;
        if (!_kestrel.IsEndingGracefully)
        {
            Close();
        }
    }

    /// <summary>Cancels all calls. Calls that the node has still end later, and still need <see cref="Fill"/>.</summary>
    public void Close()
    {
        IsClosed = true;
        _calls.CancelAll();
        foreach (var body in _kestrel.Responses.Bodies)
        {
            body.End();
        }
    }

    private int Take(ReadOnlySpan<byte> bytes, bool isFromClient)
    {
        var rest = bytes;
        try
        {
            while (!IsClosed && !(isFromClient && IsKestrelFull)
                && FrameReader.TryTake(ref rest, out var header, out var payload))
            {
                if (isFromClient)
                {
                    Take(header, payload);
                }
                else
                {
                    _kestrel.Take(header, payload);
                }
            }
        }
        catch (Http2ProtocolException e)
        {
            ToClient.GoAway(_lastStream, e.Code, Encoding.ASCII.GetBytes(e.Message));
            Close();
        }
        return IsClosed ? bytes.Length : bytes.Length - rest.Length;
    }

    private void Take(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        Require(_hasSettings || header.Type == FrameType.Settings, "a first frame that is not SETTINGS");
        Require(
            _unfinishedBlock is { } open
                ? header.Type == FrameType.Continuation && header.StreamId == open.StreamId
                : header.Type != FrameType.Continuation,
            "a header block whose frames are not consecutive");
        switch (header.Type)
        {
            case FrameType.Headers or FrameType.Continuation:
                TakeHeaderPart(header, payload);
                break;
            case FrameType.Data:
                TakeData(header, payload);
                break;
            case FrameType.WindowUpdate:
                TakeWindowUpdate(header, payload);
                break;
            case FrameType.RstStream:
                TakeReset(header, payload);
                break;
            case FrameType.Settings when !header.Has(FrameFlags.Ack):
                TakeSettings(header, payload);
                break;
            case FrameType.GoAway when header.StreamId == 0:
                // The client closes the connection when it has its responses. Kestrel would not wait for direct calls.
                break;
            default:
                ToKestrel.Frame(header, payload);
                break;
        }
    }

    private void TakeSettings(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        _hasSettings = true;
        var before = _kestrel.StreamWindowBytes;
        _kestrel.ExpectAcknowledgement(payload);
        if (_kestrel.StreamWindowBytes > before && (_calls.HasWindowOverflow(_kestrel.StreamWindowBytes)
            || _kestrel.Responses.Bodies.Any(HasWindowOverflow)))
        {
            throw new Http2ProtocolException("a stream window above 2^31 - 1", Http2Error.FlowControl);
        }
        ToKestrel.Frame(header, payload);
    }

    private void TakeHeaderPart(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        var part = header.Type == FrameType.Headers ? FrameReader.Content(header, payload) : payload;
        if (_unfinishedBlock is null && header.Has(FrameFlags.EndHeaders))
        {
            TakeHeaders(header, part);
            return;
        }
        var first = _unfinishedBlock ?? header;
        _block.Append(part);
        RequestHead.CheckLength(_block.Length);
        _unfinishedBlock = header.Has(FrameFlags.EndHeaders) ? null : first;
        if (_unfinishedBlock is null)
        {
            TakeHeaders(first, _block.Written);
            _block.Return();
        }
    }

    private void TakeHeaders(FrameHeader header, ReadOnlySpan<byte> block)
    {
        var (stream, isLast) = (header.StreamId, header.Has(FrameFlags.EndStream));
        Require(int.IsOddInteger(stream), "a request with an even stream number");
        _head.Decode(block);
        if (stream <= _lastStream)
        {
            TakeTrailers(stream, isLast);
            return;
        }
        _lastStream = stream;
        if (_errors.TryRefuse(stream, _head.Rules, isLast))
        {
            _discardedBytes += _head.Block.Length;
            return;
        }
        if (!isLast && _kestrel.IsOpen && !_isKestrelIdle && _calls.TryOpen(stream, _head))
        {
            _kestrel.LastDirectStream = stream;
            return;
        }
        (_lastKestrelStream, _lastKestrelCall, _isKestrelIdle) = (stream, _time.GetTimestamp(), false);
        _kestrel.Responses.Open(stream);
        ToKestrel.Headers(stream, _head.Block, isLast);
        if (!isLast)
        {
            _kestrel.Receiving.Add(stream);
        }
    }

    private void TakeTrailers(int stream, bool isLast)
    {
        var call = _calls.Find(stream);
        if (call is null or { HasClientEnded: true } && !_kestrel.Receiving.Contains(stream))
        {
            Require(isLast, "a second request on a stream");
            // The stream is closed, and decoding long fields again and again would be expensive.
            Require(_head.IsShort, "long trailers");
        }
        else if (!isLast || !_head.Rules.AreValidTrailers)
        {
            _errors.Reset(stream, Http2Error.Protocol);
        }
        else if (_kestrel.Receiving.Remove(stream))
        {
            ToKestrel.Headers(stream, _head.Block, isLast);
            return;
        }
        else
        {
            call!.Receive([], isLast);
        }
        _discardedBytes += _head.Block.Length;
    }

    private void TakeData(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        var (stream, isLast) = (header.StreamId, header.Has(FrameFlags.EndStream));
        Require(int.IsOddInteger(stream) && stream <= _lastStream, "data for a stream that was never opened");
        if (_calls.Find(stream) is { } call)
        {
            call.Receive(FrameReader.Content(header, payload), isLast);
            if (call.IsReceiving && !payload.IsEmpty)
            {
                ToClient.WindowUpdate(stream, payload.Length);
            }
        }
        else if (isLast ? _kestrel.Receiving.Remove(stream) : _kestrel.Receiving.Contains(stream))
        {
            ToKestrel.Frame(header, payload);
            return;
        }
        // Kestrel returns only the window that its own frames have used.
        _unreturned += payload.Length;
        if (_unreturned >= ReturnedBytesMin)
        {
            ToClient.WindowUpdate(0, _unreturned);
            _unreturned = 0;
        }
    }

    private void TakeWindowUpdate(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        var bytes = (int)(FrameReader.Number(header, payload) & int.MaxValue);
        if (header.StreamId == 0)
        {
            Require(bytes > 0, "a window update of 0 bytes");
            _output.Grant(bytes);
        }
        else if (bytes == 0)
        {
            _errors.Reset(header.StreamId, Http2Error.Protocol);
        }
        else if (_calls.Find(header.StreamId) is { } call)
        {
            call.Granted += bytes;
            if (_kestrel.StreamWindowBytes + call.Granted > int.MaxValue)
            {
                _calls.Reset(call, Http2Error.FlowControl);
            }
        }
        else if (_kestrel.Responses.BodyOf(header.StreamId) is { } body)
        {
            body.Grant(bytes);
            if (HasWindowOverflow(body))
            {
                _errors.Reset(header.StreamId, Http2Error.FlowControl);
            }
        }
        else if (_kestrel.Responses.Contains(header.StreamId))
        {
            _kestrel.Responses.CountGrant(header.StreamId, bytes);
            ToKestrel.Frame(header, payload);
        }
    }

    private bool HasWindowOverflow(DirectBody body) => _kestrel.StreamWindowBytes + body.Granted > int.MaxValue;

    /// <remarks>
    /// The gRPC libraries for Python, C++, Ruby and PHP reset a stream that they never opened, if its call is cancelled
    /// early (grpc/grpc issue 19655). Kestrel would close the connection, which ends every watch, lock and lease renewal
    /// on it. So such a reset is dropped, as etcd does.
    /// </remarks>
    private void TakeReset(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        FrameReader.Number(header, payload);
        if (_calls.Find(header.StreamId) is { } call)
        {
            call.Cancel();
        }
        else if (header.StreamId <= _lastKestrelStream)
        {
            _kestrel.Receiving.Remove(header.StreamId);
            _kestrel.Responses.End(header.StreamId);
            ToKestrel.Frame(header, payload);
        }
    }

    private static void Require(bool condition, string violation)
    {
        if (!condition)
        {
            throw new Http2ProtocolException(violation);
        }
    }
}
