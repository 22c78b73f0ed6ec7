using System.Diagnostics;
using Synod.Paxos;

namespace Synod.Hosting.Threads;

/// <summary>A monotonic clock for the actors of a node. It does not change when the system time is set.</summary>
internal sealed class MonotonicClock
{
    private const long NanosecondsPerSecond = 1_000_000_000;
    private readonly long _start = Stopwatch.GetTimestamp();

    /// <summary>The time since the clock was created.</summary>
    public Instant Now
    {
        get
        {
            var elapsed = Stopwatch.GetTimestamp() - _start;
            var (seconds, rest) = Math.DivRem(elapsed, Stopwatch.Frequency);
            return new Instant(seconds * NanosecondsPerSecond + rest * NanosecondsPerSecond / Stopwatch.Frequency);
        }
    }
}
