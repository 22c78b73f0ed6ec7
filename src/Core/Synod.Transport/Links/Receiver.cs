using System.Net.Security;
using System.Net.Sockets;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Contracts.Messages;

namespace Synod.Transport.Links;

/// <summary>
/// The receiving half of a connection. It reads into a large block and posts frames as slices of it, without copying. A
/// full block is never reused, because receivers of frames can keep their slices. A frame larger than a block is read
/// directly into an array of its own.
/// </summary>
/// <remarks>
/// Back-pressure: if the owner does not take the frames, the receiver stops reading, and TCP makes the peer wait.
/// </remarks>
internal sealed class Receiver : IThreadPoolWorkItem, IDisposable
{
    private const int RestsPerBlock = 8;

    private readonly Connection _connection;
    private readonly Socket _socket;
    private readonly SslStream? _tls;

    // The argument true turns off the capture of the execution context. No code here needs the context, and the capture
    // costs time at every operation.
    private readonly SocketAsyncEventArgs _operation = new(true);
    private readonly PeerLane _lane;
    private readonly int _frameBytesMax;
    private readonly int _blockBytes;
    private readonly byte[] _largeHeader = new byte[FrameCodec.HeaderBytes];

    // Bytes before _to may belong to posted frames and are never overwritten.
    private byte[] _block;
    private int _from;
    private int _to;
    private Memory<byte> _large;
    private int _largeFilled;
    private FrameKind _largeKind;
    private volatile bool _isDiscarding;
    private bool _hasDiscardBlock;

    public Receiver(Connection connection, PeerSocket socket, PeerLane lane, int blockBytes, int frameBytesMax)
    {
        _connection = connection;
        (_socket, _tls) = (socket.Raw, socket.Tls);
        _lane = lane;
        _frameBytesMax = frameBytesMax;
        _blockBytes = blockBytes;
        _block = ByteBlocks.NewBlock(blockBytes);
        _operation.Completed += (_, _) => Received();
    }

    private Memory<byte> Free => _large.IsEmpty ? _block.AsMemory(_to) : _large[_largeFilled..];

    /// <summary>Starts reading, or resumes after a suspension.</summary>
    public void Execute() => Run();

    /// <summary>
    /// Makes the receiver read and discard all further input. Closing a socket with unread input would reset the
    /// connection, and the peer could lose the last frame.
    /// </summary>
    public void Discard() => _isDiscarding = true;

    public void Dispose() => _operation.Dispose();

    private void Received()
    {
        if (TakeCompletion())
        {
            Run();
        }
    }

    private void Run()
    {
        if (_tls is not null)
        {
            _ = RunAsync(_tls);
            return;
        }
        var reads = 0;
        do
        {
            if (++reads > ThreadPolicy.PeerReadsMax)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                return;
            }
            if (!TryBeginRead())
            {
                return;
            }
            try
            {
                _operation.SetBuffer(Free);
                if (_socket.ReceiveAsync(_operation))
                {
                    return;
                }
            }
            catch (ObjectDisposedException)
            {
                // Another thread closed the connection and reported its end.
                return;
            }
        }
        while (TakeCompletion());
    }

    private async Task RunAsync(SslStream tls)
    {
        try
        {
            while (TryBeginRead())
            {
                if (!Take(await tls.ReadAsync(Free).ConfigureAwait(false), SocketError.Success))
                {
                    return;
                }
            }
        }
#pragma warning disable CA1031 // The task is not awaited. Every failure must end the connection, which logs it.
        catch (Exception problem)
#pragma warning restore CA1031
        {
            _connection.Close(CloseReasons.OfTls(problem));
        }
    }

    /// <summary>Returns false if the receiver is suspended instead.</summary>
    private bool TryBeginRead()
    {
        if (!_isDiscarding && _connection.TryPark(this))
        {
            return false;
        }
        if (_isDiscarding)
        {
            MakeRoomToDiscard();
        }
        return true;
    }

    private bool TakeCompletion() => Take(_operation.BytesTransferred, _operation.SocketError);

    /// <summary>Processes one completed read. Returns false if the connection has ended.</summary>
    private bool Take(int bytes, SocketError error)
    {
        if (error != SocketError.Success || bytes == 0)
        {
            _connection.Close(error == SocketError.Success ? CloseReasons.EndOfStream : CloseReasons.Of(error));
            return false;
        }
        if (!_large.IsEmpty)
        {
            _largeFilled += bytes;
        }
        else
        {
            _to += bytes;
        }
        return _connection.Take(this, bytes);
    }

    /// <summary>Returns the next complete frame. If it is incomplete, makes room for the rest of it.</summary>
    public FrameDecoding TryCut(out FrameKind kind, out ReadOnlyMemory<byte> payload)
    {
        if (!_large.IsEmpty)
        {
            return TryCutLarge(out kind, out payload);
        }
        ReadOnlySpan<byte> input = _block.AsSpan(_from, _to - _from);
        var answer = FrameCodec.Decode(input, _frameBytesMax, out var header, out _);
        (kind, payload) = (header.Kind, default);
        if (answer == FrameDecoding.Whole)
        {
            payload = _block.AsMemory(_from + FrameCodec.HeaderBytes, header.PayloadBytes);
            _from += header.FrameBytes;
        }
        else if (answer == FrameDecoding.Incomplete)
        {
            MakeRoom(input, header);
        }
        return answer;
    }

    private FrameDecoding TryCutLarge(out FrameKind kind, out ReadOnlyMemory<byte> payload)
    {
        (kind, payload) = (_largeKind, _large);
        if (_largeFilled < payload.Length)
        {
            return FrameDecoding.Incomplete;
        }
        (_large, _largeFilled) = (default, 0);
        return FrameCodec.IsIntact(_largeHeader, payload.Span) ? FrameDecoding.Whole : FrameDecoding.Damaged;
    }

    private void MakeRoom(ReadOnlySpan<byte> input, FrameHeader header)
    {
        var isHeaderKnown = input.Length >= FrameCodec.HeaderBytes;
        if (isHeaderKnown && header.FrameBytes > _blockBytes)
        {
            input[..FrameCodec.HeaderBytes].CopyTo(_largeHeader);
            var begun = input[FrameCodec.HeaderBytes..];
            _large = ByteBlocks.ForFrame(_lane, header.PayloadBytes);
            begun.CopyTo(_large.Span);
            (_largeFilled, _largeKind) = (begun.Length, header.Kind);
            _from = _to;
        }
        // A new block is needed if the free part of this one is too small for an efficient read. It is also needed if
        // the frame does not fit, because a frame must lie in one block.
        var needed = Math.Max(
            Math.Max(_blockBytes / RestsPerBlock, FrameCodec.HeaderBytes),
            isHeaderKnown && _large.IsEmpty ? header.FrameBytes : 0);
        if (_block.Length - _from < needed)
        {
            ReadOnlySpan<byte> begun = _block.AsSpan(_from, _to - _from);
            var next = ByteBlocks.NewBlock(_blockBytes);
            begun.CopyTo(next);
            (_block, _from, _to) = (next, 0, begun.Length);
        }
    }

    /// <summary>Discarded input goes into a block of its own, because posted frames must not change.</summary>
    private void MakeRoomToDiscard()
    {
        if (!_hasDiscardBlock)
        {
            _hasDiscardBlock = true;
            _block = ByteBlocks.NewBlock(_blockBytes);
        }
        (_from, _to, _large) = (0, 0, default);
    }
}
