using System.Buffers.Binary;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>
/// Passes Kestrel's frames to the client. Kestrel's connection window is not the client's, because direct calls use
/// that too. Kestrel keeps its initial window, and gets bytes back when its DATA frames have left this queue.
/// </summary>
internal sealed class KestrelRelay(ClientOutput output, PooledBuffer toKestrel) : IFrameSource
{
    /// <summary>
    /// The most bytes that wait for the client's window. Only 64 KiB of them can be data. So a client reaches the limit
    /// only if it keeps the window empty and begins thousands of further calls.
    /// </summary>
    public const int HeldBytesMax = 1024 * 1024;

    /// <summary>The most SETTINGS frames of the client that wait for their acknowledgement.</summary>
    public const int UnacknowledgedMax = 256;

    private const int ReturnedBytesMin = PeerSettings.WindowBytesInitial / 4;

    private readonly PooledBuffer _held = new();
    private readonly Queue<PeerSettings> _unacknowledged = new();
    private PeerSettings _latest = new();
    private bool _isQueued;
    private int _unreturned;

    // The frames between _next and _complete can be sent. An unfinished header block can follow them.
    private int _next;
    private int _complete;

    /// <summary>How much of the DATA frame at <see cref="_next"/> is sent.</summary>
    private int _sentOfFrame;

    /// <summary>Kestrel's streams on which the client may still send data.</summary>
    public HashSet<int> Receiving { get; } = [];

    public OpenResponses Responses { get; } = new();

    /// <summary>The bytes of the frames that wait here.</summary>
    public long HeldBytes => _held.Length;

    /// <summary>The last stream that became a direct call.</summary>
    public int LastDirectStream { get; set; }

    /// <summary>Whether a call may be direct: Kestrel's settings are sent, and its GOAWAY is not.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Whether Kestrel has sent its settings, which must be the first frame that the client gets.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Whether Kestrel's latest GOAWAY reports no error.</summary>
    public bool IsEndingGracefully { get; private set; }

    /// <summary>The limit of open streams that Kestrel has announced. It includes direct calls.</summary>
    public long StreamsMax { get; private set; } = uint.MaxValue;

    /// <summary>The initial window of streams in the latest settings of the client.</summary>
    public long StreamWindowBytes => _latest.StreamWindowBytes;

    /// <summary>Tells Kestrel that a stream is reset. Returns false if the stream is not open there.</summary>
    public bool TryCancel(int stream)
    {
        if (!Receiving.Remove(stream) && !Responses.Contains(stream))
        {
            return false;
        }
        Responses.End(stream);
        toKestrel.Reset(stream, Http2Error.Cancel);
        return true;
    }

    /// <summary>Records settings of the client. They take effect when Kestrel's acknowledgement is sent.</summary>
    /// <exception cref="Http2ProtocolException">The settings are malformed, or too many wait.</exception>
    public void ExpectAcknowledgement(ReadOnlySpan<byte> settings)
    {
        if (_unacknowledged.Count == UnacknowledgedMax)
        {
            throw new Http2ProtocolException("too many SETTINGS frames", Http2Error.EnhanceYourCalm);
        }
        _latest.Apply(settings);
        _unacknowledged.Enqueue(_latest);
    }

    /// <summary>Takes the next frame of Kestrel.</summary>
    /// <exception cref="Http2ProtocolException">Too many frames wait.</exception>
    public void Take(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (!HasBegun && header.Type == FrameType.Settings)
        {
            var announced = new PeerSettings();
            announced.Apply(payload);
            StreamsMax = announced.StreamsMax;
        }
        if (!HasBegun || header.Type is FrameType.Ping or FrameType.WindowUpdate)
        {
            // These frames must not wait behind data, because a client that is slow to read is still alive.
            output.Bytes.Frame(header, payload);
            IsOpen |= !HasBegun;
            HasBegun = true;
            return;
        }
        if (header.Type == FrameType.GoAway)
        {
            IsOpen = false;
            IsEndingGracefully = BinaryPrimitives.ReadUInt32BigEndian(payload[4..]) == Http2Error.None;
        }
        else if (header.Type == FrameType.RstStream)
        {
            // The reset can wait here for long. Kestrel closes the connection if data arrives seconds after a reset.
            Receiving.Remove(header.StreamId);
            Responses.End(header.StreamId);
        }
        else if (header.Type is FrameType.Headers or FrameType.Data && header.Has(FrameFlags.EndStream))
        {
            Responses.End(header.StreamId);
        }
        if (_next > _held.Length / 2)
        {
            DropSent();
        }
        _held.Frame(header, payload);
        if (_held.Length - _next > HeldBytesMax)
        {
            throw new Http2ProtocolException("too many responses wait for the window", Http2Error.EnhanceYourCalm);
        }
        if (IsInsideBlock(header))
        {
            return;
        }
        _complete = _held.Length;
        if (!_isQueued)
        {
            _isQueued = true;
            output.Enqueue(this);
        }
    }

    /// <inheritdoc/>
    /// <remarks>
    /// All of Kestrel's streams share one turn. With one frame in each turn, lease renewals would wait
    /// until the large answers of direct calls are complete.
    /// </remarks>
    public Progress SendNext(ClientOutput output)
    {
        var start = _next;
        FrameHeader header;
        do
        {
            header = FrameHeader.Read(_held.Written[_next..]);
            var payload = _held.Written.Slice(_next + FrameHeader.Bytes, header.Length);
            if (header.Type != FrameType.Data)
            {
                Send(header, payload);
            }
            else if (output.Window == 0 && !payload.IsEmpty)
            {
                return _next == start ? Progress.Blocked : Progress.Partial;
            }
            else if (!TrySendData(header, payload[_sentOfFrame..]))
            {
                return Progress.Partial;
            }
            _next += FrameHeader.Bytes + header.Length;
        }
        // No other frame may interrupt a header block.
        while (IsInsideBlock(header) || (_next < _complete && _next - start < FrameReader.FrameBytesMax));
        if (_next < _complete)
        {
            return Progress.Partial;
        }
        DropSent();
        _isQueued = false;
        return Progress.Done;
    }

    private static bool IsInsideBlock(FrameHeader header) =>
        header.Type is FrameType.Headers or FrameType.Continuation && !header.Has(FrameFlags.EndHeaders);

    private void Send(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        switch (header.Type)
        {
            case FrameType.GoAway:
                // A client may repeat every call after the last stream. A direct write would then be applied twice.
                var last = Math.Max(BinaryPrimitives.ReadInt32BigEndian(payload), LastDirectStream);
                output.Bytes.GoAway(last, BinaryPrimitives.ReadUInt32BigEndian(payload[4..]), payload[8..]);
                return;
            case FrameType.Settings when header.Has(FrameFlags.Ack):
                output.Settings = _unacknowledged.Dequeue();
                foreach (var body in Responses.Bodies)
                {
                    body.Resume();
                }
                break;
            case FrameType.Headers or FrameType.Continuation when header.Has(FrameFlags.EndHeaders):
                Responses.BodyOf(header.StreamId)?.Begin();
                break;
        }
        output.Bytes.Frame(header, payload);
    }

    /// <summary>Sends as much of a frame as the window allows. Kestrel's frames have no padding.</summary>
    /// <returns>Whether the frame is complete.</returns>
    private bool TrySendData(FrameHeader header, ReadOnlySpan<byte> rest)
    {
        var count = (int)Math.Min(rest.Length, output.Window);
        var isLast = count == rest.Length;
        output.Data(header.StreamId, rest[..count], isLast ? header.Flags : 0);
        _sentOfFrame = isLast ? 0 : _sentOfFrame + count;
        _unreturned += count;
        if (_unreturned >= ReturnedBytesMin)
        {
            toKestrel.WindowUpdate(0, _unreturned);
            _unreturned = 0;
        }
        return isLast;
    }

    private void DropSent()
    {
        _held.RemoveFirst(_next);
        (_next, _complete) = (0, _complete - _next);
    }
}
