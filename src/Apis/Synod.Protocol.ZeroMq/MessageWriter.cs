using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.InteropServices;

namespace Synod.Protocol.ZeroMq;

/// <summary>Writes the frames of one message. Its owner clears and reuses it.</summary>
internal sealed class MessageWriter
{
    private const int KeptBytesMax = 64 * 1024;
    private const int NumberCharactersMax = 20;

    [ThreadStatic]
    private static MessageWriter? _scratch;

    private readonly List<byte> _bytes = [];
    private int _lastFrame;

    /// <summary>The number of written bytes.</summary>
    public int Length => _bytes.Count;

    /// <summary>An empty writer, valid until the next call on the same thread.</summary>
    public static MessageWriter Scratch()
    {
        _scratch ??= new MessageWriter();
        _scratch.Clear();
        return _scratch;
    }

    /// <summary>Removes all frames.</summary>
    public void Clear()
    {
        _bytes.Clear();
        if (_bytes.Capacity > KeptBytesMax)
        {
            _bytes.Capacity = 0;
        }
    }

    /// <summary>Writes the next frame.</summary>
    public void Frame(ReadOnlySpan<byte> body)
    {
        _lastFrame = _bytes.Count;
        if (body.Length <= byte.MaxValue)
        {
            _bytes.AddRange([FrameFlags.More, (byte)body.Length]);
        }
        else
        {
            Span<byte> header = stackalloc byte[9];
            header[0] = FrameFlags.More | FrameFlags.Long;
            BinaryPrimitives.WriteInt64BigEndian(header[1..], body.Length);
            _bytes.AddRange(header);
        }
        _bytes.AddRange(body);
    }

    /// <summary>Writes a number as a frame of decimal digits.</summary>
    public void Number(long number)
    {
        Span<byte> digits = stackalloc byte[NumberCharactersMax];
        Utf8Formatter.TryFormat(number, digits, out var length);
        Frame(digits[..length]);
    }

    /// <summary>Writes the frames of another writer.</summary>
    public void Append(MessageWriter frames)
    {
        if (frames.Length > 0)
        {
            _lastFrame = _bytes.Count + frames._lastFrame;
            _bytes.AddRange(CollectionsMarshal.AsSpan(frames._bytes));
        }
    }

    /// <summary>Ends the message after the last frame.</summary>
    /// <param name="isCommand">Whether the frame is a command of the protocol.</param>
    /// <returns>The bytes of the message, valid until the next write.</returns>
    public ReadOnlySpan<byte> End(bool isCommand = false)
    {
        var bytes = CollectionsMarshal.AsSpan(_bytes);
        bytes[_lastFrame] = (byte)((bytes[_lastFrame] & ~FrameFlags.More) | (isCommand ? FrameFlags.Command : 0));
        return bytes;
    }
}
