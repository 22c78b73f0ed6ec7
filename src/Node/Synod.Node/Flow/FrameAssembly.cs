using Synod.Contracts;
using Synod.Contracts.Messages;

namespace Synod.Node.Flow;

/// <summary>Joins the pieces of one lane. A frame that lacks a piece is lost as a whole.</summary>
internal sealed class FrameAssembly(PeerLane lane)
{
    private Memory<byte> _frame;
    private long _frameOffset;
    private int _filled;

    /// <summary>The offset of the last piece.</summary>
    public long Received { get; private set; }

    /// <returns>The frame that the piece completes, or null.</returns>
    public ReadOnlyMemory<byte>? Add(in Piece piece)
    {
        Received = Math.Max(Received, piece.Offset);
        if (piece.Bytes.IsEmpty)
        {
            return null;
        }
        if (piece.Position == 0)
        {
            (_frame, _frameOffset, _filled) = (ByteBlocks.ForFrame(lane, piece.FrameBytes), piece.FrameOffset, 0);
        }
        if (piece.FrameOffset != _frameOffset || piece.Position != _filled || piece.FrameBytes != _frame.Length)
        {
            return null;
        }
        piece.Bytes.Span.CopyTo(_frame.Span[_filled..]);
        _filled += piece.Bytes.Length;
        if (_filled < _frame.Length)
        {
            return null;
        }
        (var whole, _frame) = (_frame, default);
        return whole;
    }

    /// <summary>A connection has ended or begun. A new process of the peer counts from zero.</summary>
    public void Reset() => (_frame, Received) = (default, 0);
}
