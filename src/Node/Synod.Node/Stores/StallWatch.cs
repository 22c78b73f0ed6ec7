using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Synod.Engine.Lifecycle;
using Synod.Node.Checkup;
using Synod.Node.Logging;
using Synod.Paxos;

namespace Synod.Node.Stores;

/// <summary>
/// Tells the operator of a disk that hangs or is slow, and of an apply actor that has stalled. Neither reports an
/// error, and their own threads are blocked. One thread takes the samples, and any thread may read the results.
/// </summary>
internal sealed class StallWatch(StoreContext context)
{
    private static readonly TimeSpan RepeatSlowEvery = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<StoreName, StorePace> _paces = new();
    private readonly ILogger _log = context.Setup.Log;
    private readonly TimeSpan _stalledSync = context.Keys.Options.StalledSync;
    private long _writeTicks;
    private Instant _logSlowFrom;

    /// <summary>The usual time of a write in the slowest journal.</summary>
    public TimeSpan WriteTime => TimeSpan.FromTicks(Volatile.Read(ref _writeTicks));

    public StalledPart PartOf(StoreName store) =>
        _paces.TryGetValue(store, out var pace) ? pace.Stalled : StalledPart.None;

    /// <summary>A stalled copy cannot serve. One that lacks data, or has stopped, keeps that condition.</summary>
    public StoreStatus AddTo(StoreStatus status)
    {
        var part = PartOf(status.Store);
        return part == StalledPart.None || status.Condition == StoreCondition.Stopped ? status : status with
        {
            Condition = status.Condition == StoreCondition.Ready ? StoreCondition.Unavailable : status.Condition,
            Problem = part == StalledPart.Disk
                ? "the disk hangs, or takes seconds for each write of the journal"
                : "the apply thread is blocked or far behind",
        };
    }

    /// <summary>Takes a sample of each store. Call it at least once in a heartbeat interval.</summary>
    public void Look(ReadOnlySpan<HostedStores.Entry> stores)
    {
        var (now, slowest) = (context.Machine.Now, TimeSpan.Zero);
        foreach (var (name, store) in stores)
        {
            if (!_paces.TryGetValue(name, out var pace))
            {
                _paces[name] = pace = new StorePace(context.Settings.HeartbeatInterval * 2, _stalledSync);
            }
            var before = pace.Stalled;
            pace.Take(now, store.Work);
            if (pace.Stalled != before)
            {
                LogChange(name, pace.Stalled);
            }
            slowest = pace.WriteTime > slowest ? pace.WriteTime : slowest;
        }
        Volatile.Write(ref _writeTicks, slowest.Ticks);
        if (CheckRules.IsSlow(slowest) && now >= _logSlowFrom)
        {
            _logSlowFrom = now + RepeatSlowEvery;
            _log.DiskSlow(slowest.TotalMilliseconds, context.Settings.DataDirectory);
        }
    }

    private void LogChange(StoreName store, StalledPart part)
    {
        switch (part)
        {
            case StalledPart.Disk:
                _log.DiskStalled(store.Text, _stalledSync.TotalSeconds, context.Settings.DataDirectory);
                break;
            case StalledPart.Apply:
                _log.ApplyStalled(store.Text);
                break;
            default:
                _log.StallEnded(store.Text);
                break;
        }
    }
}
