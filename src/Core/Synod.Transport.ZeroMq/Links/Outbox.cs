using System.Buffers.Binary;
using Synod.Contracts.Frames;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>
/// The encoded frames of one session that wait for the peer. Any thread can append frames. Only the thread that holds
/// the lock of the <see cref="SocketLoop"/> removes them.
/// </summary>
internal sealed class Outbox(int bytesMax)
{
    private const int BufferBytesInitial = 16 * 1024;
    private const int BufferBytesKept = 4 * 1024 * 1024;
    private const int LengthOffset = 4;

    private readonly Lock _gate = new();
    private byte[] _filling = new byte[BufferBytesInitial];
    private byte[] _sending = new byte[BufferBytesInitial];
    private int _filled;
    private int _from;
    private int _to;

    /// <summary>The number of queued bytes.</summary>
    public int WaitingBytes => Volatile.Read(ref _filled) + Volatile.Read(ref _to) - Volatile.Read(ref _from);

    /// <summary>
    /// Appends a copy of the frame. Returns false if the queue is full. An empty queue accepts a frame of any size,
    /// because a frame larger than the limit of the queue could otherwise never be sent.
    /// </summary>
    public bool TryAppend(ReadOnlySpan<byte> frame)
    {
        lock (_gate)
        {
            var waiting = WaitingBytes;
            if (waiting > 0 && (long)waiting + FrameCodec.HeaderBytes + frame.Length > bytesMax)
            {
                return false;
            }
            var needed = _filled + FrameCodec.HeaderBytes + frame.Length;
            if (needed > _filling.Length)
            {
                Array.Resize(ref _filling, (int)Math.Min(Array.MaxLength, Math.Max(needed, 2L * _filling.Length)));
            }
            Volatile.Write(
                ref _filled, _filled + FrameCodec.Write(_filling.AsSpan(_filled), FrameKind.Payload, frame));
            return true;
        }
    }

    /// <summary>Returns the oldest waiting frames that the credit allows and one message can carry.</summary>
    /// <param name="framesMax">The most frames.</param>
    /// <param name="payloadBytesMax">The credit in payload bytes. The last frame can exceed it.</param>
    /// <param name="messageBytesMax">The most bytes of one message. A larger frame gets a message of its own.</param>
    /// <param name="frames">The number of returned frames.</param>
    public ReadOnlySpan<byte> Peek(long framesMax, long payloadBytesMax, int messageBytesMax, out int frames)
    {
        frames = 0;
        if (_from == _to && !TakeFilled())
        {
            return [];
        }
        ReadOnlySpan<byte> waiting = _sending.AsSpan(_from, _to - _from);
        var end = 0;
        var payloadBytes = 0L;
        while (end < waiting.Length && frames < framesMax && payloadBytes < payloadBytesMax)
        {
            var payload = BinaryPrimitives.ReadInt32LittleEndian(waiting[(end + LengthOffset)..]);
            var next = end + FrameCodec.HeaderBytes + payload;
            if (next > messageBytesMax && frames > 0)
            {
                break;
            }
            payloadBytes += payload;
            (end, frames) = (next, frames + 1);
        }
        return waiting[..end];
    }

    /// <summary>Removes sent frames.</summary>
    public void Remove(int bytes) => Volatile.Write(ref _from, _from + bytes);

    private bool TakeFilled()
    {
        lock (_gate)
        {
            if (_filled == 0)
            {
                (_from, _to) = (0, 0);
                _sending = _sending.Length > BufferBytesKept ? new byte[BufferBytesInitial] : _sending;
                _filling = _filling.Length > BufferBytesKept ? new byte[BufferBytesInitial] : _filling;
                return false;
            }
            (_filling, _sending) = (_sending, _filling);
            (_from, _to, _filled) = (0, _filled, 0);
            return true;
        }
    }
}
