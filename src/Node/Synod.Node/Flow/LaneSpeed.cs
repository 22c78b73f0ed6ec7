using Synod.Paxos;

namespace Synod.Node.Flow;

/// <summary>Notices when the bytes of one lane arrive at 200 Mbit/s or more.</summary>
internal sealed class LaneSpeed
{
    /// <summary>It exceeds the window of a narrow line, whose bytes can pile up and then arrive at once.</summary>
    private const int FastBytes = 5_000_000;

    private static readonly TimeSpan MeasuredFor = TimeSpan.FromMilliseconds(200);

    /// <summary>A busy member takes long frames in bursts, with pauses between them.</summary>
    private static readonly TimeSpan HoldsFor = TimeSpan.FromSeconds(10);

    private (Instant At, long Offset)? _from;
    private Instant _fastUntil;

    public bool IsFastAt(Instant now) => now < _fastUntil;

    /// <summary>Takes the offset of a piece that has arrived.</summary>
    public void Take(Instant now, long offset)
    {
        if (_from is not { } from || now - from.At > MeasuredFor)
        {
            _from = (now, offset);
        }
        else if (offset - from.Offset >= FastBytes)
        {
            _from = (now, offset);
            _fastUntil = now + HoldsFor;
        }
    }

    /// <summary>A connection has ended or begun. The next one can take another route.</summary>
    public void Reset()
    {
        _from = null;
        _fastUntil = default;
    }
}
