using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// Measures how long numbered work waits, from samples of two counters. So the work itself needs no clock. A wait is
/// measured too short rather than too long.
/// </summary>
/// <param name="stepMax">
/// The most time that counts between two samples. A longer gap is a pause of the whole process or machine, which says
/// nothing about the part that does the work.
/// </param>
internal sealed class WaitGauge(TimeSpan stepMax)
{
    private Instant _sampledAt;
    private ulong _done;

    /// <summary>The work that is being watched. It has ended if this is not above <see cref="_done"/>.</summary>
    private ulong _awaited;
    private TimeSpan _current;

    /// <summary>The wait of the previous work, if more was waiting at its end.</summary>
    private TimeSpan _previous;

    /// <summary>How long work waits now. While a backlog lasts, it does not fall to zero after each piece.</summary>
    public TimeSpan Wait => _current > _previous ? _current : _previous;

    /// <summary>Takes a sample.</summary>
    /// <param name="now">The time of the sample.</param>
    /// <param name="done">The number of the last work that has ended.</param>
    /// <param name="asked">The number of the work to watch next. None waits if it is not above the other.</param>
    /// <returns>The wait of work that has ended since the last sample; null if none has.</returns>
    public TimeSpan? Sample(Instant now, ulong done, ulong asked)
    {
        var step = now - _sampledAt;
        _sampledAt = now;
        if (done < _awaited && done < asked)
        {
            _current += step < stepMax ? step : stepMax;
            return null;
        }
        TimeSpan? ended = done > _done ? _current : null;
        _previous = asked > done ? _current : TimeSpan.Zero;
        _current = TimeSpan.Zero;
        _done = done;
        _awaited = asked;
        return ended;
    }

    /// <summary>Takes a sample for a gauge that measures how long a condition has held.</summary>
    public void SampleCondition(Instant now, bool holds) => Sample(now, done: 0, asked: holds ? 1UL : 0);

    /// <summary>The wait so far does not count.</summary>
    public void Excuse() => _current = _previous = TimeSpan.Zero;
}
