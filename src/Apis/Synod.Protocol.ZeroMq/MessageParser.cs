using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Synod.Protocol.ZeroMq;

/// <summary>
/// Collects the messages of one connection. A message that exceeds a limit is discarded while it arrives. Only its
/// first frames are kept, so that the request can be answered.
/// </summary>
/// <param name="bytesMax">The most bytes of a message.</param>
/// <param name="framesMax">The most frames of a message.</param>
/// <param name="budget">Counts the bytes of messages that are still arriving; null for no limit.</param>
internal sealed class MessageParser(int bytesMax, int framesMax, IMessageBudget? budget = null) : IDisposable
{
    /// <summary>Messages up to this size are accepted although the budget is spent.</summary>
    private const int SmallBytes = 4096;

    /// <summary>The capacity of the buffer that is kept between messages.</summary>
    private const int KeptBytesMax = 64 * 1024;

    private const int ShortHeaderBytes = 2;
    private const int LongHeaderBytes = 9;

    private readonly byte[] _header = new byte[LongHeaderBytes];
    private readonly List<int> _ends = [];
    private readonly List<byte> _bytes = [];
    private int _headerBytes;
    private bool _isInBody;
    private long _left;

    /// <summary>The missing bytes that count in the budget already: all of them, or none.</summary>
    private long _reservedBytes;
    private string? _problem;
    private bool _isProblemTemporary;

    /// <summary>Whether a message without memory stops the read at first. Otherwise it is refused at once.</summary>
    public bool CanWait { get; set; }

    /// <summary>
    /// Whether the read has stopped, because other messages hold the memory. The next read refuses the message, unless
    /// <see cref="Reserve"/> comes before.
    /// </summary>
    public bool LacksMemory { get; private set; }

    /// <summary>Whether a part of a message has arrived.</summary>
    public bool IsInMessage => _headerBytes > 0 || _isInBody || _ends.Count > 0 || _problem is not null;

    /// <summary>Whether the connection sent something that is not a frame. Nothing more can be read from it.</summary>
    public bool IsFaulty { get; private set; }

    /// <summary>Whether an incomplete message holds memory while other messages are refused.</summary>
    public bool IsBlockingOthers => _bytes.Count > 0 && budget?.FreeBytes <= 0;

    /// <summary>The bytes of the frames of an incomplete message.</summary>
    public ReadOnlySpan<byte> Received => CollectionsMarshal.AsSpan(_bytes);

    /// <summary>The rest of an incomplete frame; 0 if there is none, or if it is being discarded.</summary>
    public int MissingBytes => _isInBody && _problem is null ? (int)_left : 0;

    private bool NeedsFreeMemory => MissingBytes > 0 && _reservedBytes == 0 && _left + _bytes.Count > SmallBytes;

    /// <summary>Frees <see cref="Received"/> while bytes are missing. Those bytes are then missing too.</summary>
    public void Withdraw()
    {
        _left += _bytes.Count;
        Release();
        _bytes.TrimExcess();
    }

    /// <summary>Takes the memory for all missing bytes of a withdrawn message, even above the limit.</summary>
    public void Reserve()
    {
        LacksMemory = false;
        _reservedBytes = _left;
        budget?.Take(_reservedBytes);
        _bytes.Capacity = (int)_reservedBytes;
    }

    /// <summary>Takes the withdrawn bytes after the reservation, and perhaps some but not all that follow.</summary>
    public void PutBack(ReadOnlySpan<byte> bytes) => Take(bytes);

    /// <summary>Reads up to the end of the next message.</summary>
    /// <param name="input">The received bytes; the read part is removed.</param>
    /// <param name="message">The message.</param>
    /// <returns>False if the message is incomplete or the input is faulty.</returns>
    public bool TryRead(ref ReadOnlyMemory<byte> input, out Message message)
    {
        message = null!;
        if (LacksMemory)
        {
            RefuseForNow();
        }
        while (!IsFaulty && !LacksMemory && (!input.IsEmpty || (_isInBody && _left == 0)))
        {
            if (!_isInBody)
            {
                TakeHeader(input.Span[0]);
                input = input[1..];
                continue;
            }
            // The check at the header is not enough, because many headers can arrive before their bodies.
            if (NeedsFreeMemory && budget?.FreeBytes <= -_bytes.Count)
            {
                StopOrRefuse();
                continue;
            }
            var taken = (int)Math.Min(_left, input.Length);
            Take(input.Span[..taken]);
            input = input[taken..];
            if (_left == 0 && EndFrame())
            {
                message = EndMessage();
                return true;
            }
        }
        return false;
    }

    /// <summary>Releases the bytes of an incomplete message.</summary>
    public void Dispose() => Release();

    private void Release()
    {
        budget?.Take(-_bytes.Count - _reservedBytes);
        _reservedBytes = 0;
        _bytes.Clear();
    }

    private void TakeHeader(byte next)
    {
        _header[_headerBytes++] = next;
        var isLong = (_header[0] & FrameFlags.Long) != 0;
        if (_headerBytes < (isLong ? LongHeaderBytes : ShortHeaderBytes))
        {
            return;
        }
        _left = isLong ? BinaryPrimitives.ReadInt64BigEndian(_header.AsSpan(1)) : next;
        IsFaulty = (_header[0] & ~FrameFlags.All) != 0 || _left < 0
            || (_header[0] & (FrameFlags.Command | FrameFlags.More)) == (FrameFlags.Command | FrameFlags.More);
        _headerBytes = 0;
        _isInBody = true;
        if (_left > bytesMax - _bytes.Count)
        {
            _problem ??= $"the request has more than {bytesMax} bytes";
        }
        else if (_ends.Count == framesMax)
        {
            _problem ??= $"the request has more than {framesMax} frames";
        }
        else if (NeedsFreeMemory && budget?.FreeBytes <= 0)
        {
            StopOrRefuse();
        }
    }

    private void StopOrRefuse()
    {
        if (CanWait)
        {
            LacksMemory = true;
        }
        else
        {
            RefuseForNow();
        }
    }

    /// <summary>Frees the incomplete frame at once, so that other messages can complete.</summary>
    private void RefuseForNow()
    {
        LacksMemory = false;
        _problem = "too many large requests arrive at the same time";
        _isProblemTemporary = true;
        var complete = _ends.Count == 0 ? 0 : _ends[^1];
        budget?.Take(complete - _bytes.Count);
        CollectionsMarshal.SetCount(_bytes, complete);
        _bytes.TrimExcess();
    }

    private void Take(ReadOnlySpan<byte> part)
    {
        _left -= part.Length;
        if (_problem is not null)
        {
            return;
        }
        _bytes.AddRange(part);
        if (_reservedBytes > 0)
        {
            _reservedBytes -= part.Length;
        }
        else
        {
            budget?.Take(part.Length);
        }
    }

    /// <summary>Ends a frame. Returns whether it was the last one of its message.</summary>
    private bool EndFrame()
    {
        _isInBody = false;
        if (_problem is null)
        {
            _ends.Add(_bytes.Count);
        }
        return (_header[0] & FrameFlags.More) == 0;
    }

    private Message EndMessage()
    {
        var length = _ends.Count == 0 ? 0 : _ends[^1];
        var message = new Message(CollectionsMarshal.AsSpan(_bytes)[..length].ToArray(), [.. _ends])
        {
            IsCommand = (_header[0] & FrameFlags.Command) != 0,
            Problem = _problem,
            IsProblemTemporary = _isProblemTemporary,
        };
        Release();
        if (_bytes.Capacity > KeptBytesMax)
        {
            _bytes.Capacity = 0;
        }
        _ends.Clear();
        (_problem, _isProblemTemporary) = (null, false);
        return message;
    }
}
