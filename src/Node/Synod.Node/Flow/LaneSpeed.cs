using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Node.Flow;

/// <summary>Notices at which <see cref="LineSpeed"/> the bytes of one lane arrive.</summary>
/// <remarks>Each amount exceeds the window of a much narrower line, whose bytes can arrive at once.</remarks>
internal sealed class LaneSpeed
{
    private readonly Meter _wide = new(625_000, within: TimeSpan.FromSeconds(1), holdsFor: TimeSpan.FromSeconds(3));

    /// <summary>A busy member takes long frames in bursts, with pauses between them.</summary>
    private readonly Meter _fast =
        new(5_000_000, within: TimeSpan.FromMilliseconds(200), holdsFor: TimeSpan.FromSeconds(10));

    public LineSpeed At(Instant now) =>
        _fast.HoldsAt(now) ? LineSpeed.Fast : _wide.HoldsAt(now) ? LineSpeed.Wide : LineSpeed.Unknown;

    /// <summary>Takes the offset of a piece that has arrived.</summary>
    public void Take(Instant now, long offset)
    {
        _wide.Take(now, offset);
        _fast.Take(now, offset);
    }

    /// <summary>A connection has ended or begun. The next one can take another route.</summary>
    public void Reset()
    {
        _wide.Reset();
        _fast.Reset();
    }

    private sealed class Meter(int bytes, TimeSpan within, TimeSpan holdsFor)
    {
        private (Instant At, long Offset)? _from;
        private Instant _until;

        public bool HoldsAt(Instant now) => now < _until;

        public void Take(Instant now, long offset)
        {
            if (_from is not { } from || now - from.At > within)
            {
                _from = (now, offset);
            }
            else if (offset - from.Offset >= bytes)
            {
                _from = (now, offset);
                _until = now + holdsFor;
            }
        }

        public void Reset()
        {
            _from = null;
            _until = default;
        }
    }
}
