using System.Net.Security;
using System.Net.Sockets;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Metering;

namespace Synod.Transport.Links;

/// <summary>
/// The sending half of a connection. It has two buffers: one is filled while the other is sent. If no send is in
/// progress, the calling thread sends without blocking, which saves a thread switch. If the kernel does not accept all
/// bytes, the rest and all frames queued meanwhile follow as one send when it has room again.
/// </summary>
internal sealed class Sender : IThreadPoolWorkItem, IDisposable
{
    private const int BufferBytesInitial = 16 * 1024;
    private const int BufferBytesKept = 4 * 1024 * 1024;

    /// <summary>
    /// The most sends in one call. Other threads can queue frames meanwhile, so the calling thread might otherwise
    /// never return. After this many sends a pool thread continues.
    /// </summary>
    private const int RoundsMax = 8;

    private readonly Lock _gate = new();
    private readonly Connection _connection;
    private readonly Socket _socket;
    private readonly SslStream? _tls;
    private readonly LaneMeter _meter;

    // The argument true turns off the capture of the execution context. No code here needs the context, and the capture
    // costs time at every operation.
    private readonly SocketAsyncEventArgs _operation = new(true);
    private readonly int _bytesMax;
    private readonly int _holdBytesMax;

    private byte[] _filling = new byte[BufferBytesInitial];
    private byte[] _sending = new byte[BufferBytesInitial];

    /// <summary>A buffer that was too long to keep. It is used again until a full collection frees it.</summary>
    private WeakReference<byte[]>? _spare;
    private int _filled;
    private int _sendingFrom;
    private int _sendingTo;
    private bool _isSending;
    private bool _isFinishing;

    public Sender(Connection connection, PeerSocket socket, LaneMeter meter, int bytesMax, int holdBytesMax)
    {
        _connection = connection;
        (_socket, _tls) = (socket.Raw, socket.Tls);
        _meter = meter;
        _bytesMax = bytesMax;
        _holdBytesMax = holdBytesMax;
        _operation.Completed += (_, _) => Sent();
    }

    /// <summary>
    /// Queues a copy of the frame. Returns false if the queue is full. An empty queue accepts a frame of any size,
    /// because a frame larger than the limit of the queue could otherwise never be sent.
    /// </summary>
    public bool TryQueue(FrameParts frame, bool mayWait)
    {
        lock (_gate)
        {
            var waiting = _filled + _sendingTo - Volatile.Read(ref _sendingFrom);
            if (_isFinishing || (waiting > 0 && (long)waiting + FrameCodec.HeaderBytes + frame.Length > _bytesMax))
            {
                return false;
            }
            Append(FrameKind.Payload, frame);
            _meter.FramesOut++;
            if (_isSending || (mayWait && _filled < _holdBytesMax))
            {
                return true;
            }
            _isSending = true;
        }
        Pump();
        return true;
    }

    /// <summary>Sends the queued frames, unless a send is already in progress.</summary>
    public void Flush()
    {
        if (Volatile.Read(ref _filled) == 0)
        {
            return;
        }
        lock (_gate)
        {
            if (_isSending || _filled == 0)
            {
                return;
            }
            _isSending = true;
        }
        Pump();
    }

    /// <summary>Sends the queued frames and a last one, then closes the sending direction.</summary>
    public void Finish(FrameKind last, ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            Append(last, new FrameParts([], payload));
            _isFinishing = true;
            if (_isSending)
            {
                return;
            }
            _isSending = true;
        }
        Pump();
    }

    /// <inheritdoc/>
    public void Execute() => Pump();

    public void Dispose() => _operation.Dispose();

    private void Append(FrameKind kind, FrameParts payload)
    {
        var needed = _filled + FrameCodec.HeaderBytes + payload.Length;
        if (needed > _filling.Length)
        {
            Grow(needed);
        }
        _filled += FrameCodec.Write(_filling.AsSpan(_filled), kind, payload);
    }

    private void Grow(int needed)
    {
        if (_spare is null || !_spare.TryGetTarget(out var larger) || larger.Length < needed)
        {
            larger = GC.AllocateUninitializedArray<byte>(
                (int)Math.Min(Array.MaxLength, Math.Max(needed, 2L * _filling.Length)));
        }
        _spare = null;
        _filling.AsSpan(0, _filled).CopyTo(larger);
        _filling = larger;
    }

    private byte[] Shrink(byte[] empty)
    {
        if (empty.Length <= BufferBytesKept)
        {
            return empty;
        }
        _spare = new WeakReference<byte[]>(empty);
        return new byte[BufferBytesInitial];
    }

    /// <summary>
    /// Sends until the queue is empty or the kernel accepts no more. Only the thread that set <see cref="_isSending"/>
    /// calls it.
    /// </summary>
    private void Pump()
    {
        if (_tls is not null)
        {
            _ = PumpAsync(_tls);
            return;
        }
        try
        {
            for (var round = 0; round < RoundsMax; round++)
            {
                if (_sendingFrom == _sendingTo && !TakeFilled())
                {
                    return;
                }
                ReadOnlySpan<byte> rest = _sending.AsSpan(_sendingFrom, _sendingTo - _sendingFrom);
                var sent = _socket.Send(rest, SocketFlags.None, out var error);
                if (error is not (SocketError.Success or SocketError.WouldBlock))
                {
                    _connection.Close(CloseReasons.Of(error));
                    return;
                }
                Advance(error == SocketError.Success ? sent : 0);
                if (error == SocketError.WouldBlock && !SendRestLater())
                {
                    return;
                }
            }
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        catch (ObjectDisposedException)
        {
            // Another thread closed the connection and reported its end. The queued frames are lost.
            Check.That(!_connection.IsOpen);
        }
        catch (SocketException problem)
        {
            _connection.Close(CloseReasons.Of(problem.SocketErrorCode));
        }
    }

    /// <summary>The same over TLS. A write completes on the calling thread if the kernel has room.</summary>
    private async Task PumpAsync(SslStream tls)
    {
        try
        {
            for (var round = 0; round < RoundsMax; round++)
            {
                if (!TakeFilled())
                {
                    return;
                }
                await tls.WriteAsync(_sending.AsMemory(0, _sendingTo)).ConfigureAwait(false);
                Advance(_sendingTo);
            }
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
#pragma warning disable CA1031 // The task is not awaited. Every failure must end the connection, which logs it.
        catch (Exception problem)
#pragma warning restore CA1031
        {
            _connection.Close(CloseReasons.OfTls(problem));
        }
    }

    /// <summary>Starts an asynchronous send of the rest. Returns true if it completed immediately.</summary>
    private bool SendRestLater()
    {
        _operation.SetBuffer(_sending, _sendingFrom, _sendingTo - _sendingFrom);
        if (_socket.SendAsync(_operation))
        {
            return false;
        }
        return TakeCompletion();
    }

    private void Sent()
    {
        if (TakeCompletion())
        {
            Pump();
        }
    }

    private bool TakeCompletion()
    {
        if (_operation.SocketError != SocketError.Success)
        {
            _connection.Close(CloseReasons.Of(_operation.SocketError));
            return false;
        }
        Advance(_operation.BytesTransferred);
        return true;
    }

    private void Advance(int bytes)
    {
        _meter.BytesOut += bytes;
        Volatile.Write(ref _sendingFrom, _sendingFrom + bytes);
    }

    /// <summary>Swaps the buffers. If no frame is queued, ends sending and returns false.</summary>
    private bool TakeFilled()
    {
        lock (_gate)
        {
            if (_filled > 0)
            {
                (_filling, _sending) = (_sending, _filling);
                (_sendingFrom, _sendingTo, _filled) = (0, _filled, 0);
                return true;
            }
            (_sendingFrom, _sendingTo) = (0, 0);
            _sending = Shrink(_sending);
            _filling = Shrink(_filling);
            _isSending = false;
            if (_isFinishing)
            {
                _socket.Shutdown(SocketShutdown.Send);
            }
            return false;
        }
    }
}
