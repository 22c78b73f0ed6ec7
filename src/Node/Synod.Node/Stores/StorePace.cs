using Synod.Engine.Core;
using Synod.Paxos;

namespace Synod.Node.Stores;

/// <summary>Decides from the samples of one store whether it has stalled, and how long its writes take.</summary>
/// <param name="stepMax">See <see cref="WaitGauge"/>.</param>
/// <param name="stalledSync">The disk has stalled if it finishes no write in this time.</param>
internal sealed class StorePace(TimeSpan stepMax, TimeSpan stalledSync)
{
    /// <summary>The median of so many writes counts, so that a single slow one does not.</summary>
    private const int WritesKept = 9;

    /// <summary>An idle store learns nothing new about its disk, so its last writes count only for this time.</summary>
    private static readonly TimeSpan WritesCountFor = TimeSpan.FromMinutes(5);

    private readonly WaitGauge _disk = new(stepMax);
    private readonly TimeSpan[] _writes = new TimeSpan[WritesKept];
    private int _next;
    private Instant _wroteAt;

    public StalledPart Stalled { get; private set; }

    /// <summary>The usual time of a recent write. It is too short by up to two intervals between samples.</summary>
    public TimeSpan WriteTime { get; private set; }

    public void Take(Instant now, StoreWork work)
    {
        var (asked, durable) = work.Records;
        if (work.HasError)
        {
            _disk.Excuse();
        }
        else if (_disk.Sample(now, durable, Math.Min(asked, durable + 1)) is { } took)
        {
            Count(now, took);
        }
        if (WriteTime > TimeSpan.Zero && now - _wroteAt > WritesCountFor)
        {
            Array.Clear(_writes);
            WriteTime = TimeSpan.Zero;
        }
        // A disk that hangs blocks the apply actor too, so it comes first.
        Stalled = _disk.Wait >= stalledSync ? StalledPart.Disk
            : work.IsApplyStalled ? StalledPart.Apply
            : StalledPart.None;
    }

    private void Count(Instant now, TimeSpan took)
    {
        _wroteAt = now;
        _writes[_next] = took;
        _next = (_next + 1) % WritesKept;
        Span<TimeSpan> sorted = [.. _writes];
        sorted.Sort();
        WriteTime = sorted[WritesKept / 2];
    }
}
