using Synod.Contracts.Frames;
using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.Node.Flow;

/// <summary>The frames that wait for the window of a lane. Only the first one can be sent in part.</summary>
internal sealed class WaitingFrames
{
    private readonly Queue<(ReadOnlyMemory<byte> Frame, Instant QueuedAt)> _frames = new();

    public bool IsEmpty => _frames.Count == 0;

    /// <summary>The whole length of all frames.</summary>
    public long Bytes { get; private set; }

    /// <summary>The bytes of the first frame that have been sent. Some are always left.</summary>
    public int Position { get; private set; }

    public (ReadOnlyMemory<byte> Frame, Instant QueuedAt) First => _frames.Peek();

    public void Add(Instant now, FrameParts frame)
    {
        var copy = LentMemory.Rent(frame.Length);
        frame.CopyTo(copy.Span);
        _frames.Enqueue((copy, now));
        Bytes += frame.Length;
    }

    /// <summary>Further bytes of the first frame have been sent.</summary>
    public void Advance(int bytes)
    {
        Position += bytes;
        Check.That(Position <= First.Frame.Length);
        if (Position == First.Frame.Length)
        {
            Bytes -= Position;
            LentMemory.Release(_frames.Dequeue().Frame);
            Position = 0;
        }
    }

    public void Clear()
    {
        _frames.Clear();
        Bytes = 0;
        Position = 0;
    }
}
