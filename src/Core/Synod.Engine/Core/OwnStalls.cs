using Synod.Engine.Log;
using Synod.Engine.Values;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>The part of a node that keeps it from serving as a leader, although its heartbeats pass.</summary>
internal enum Stall
{
    None,

    /// <summary>The journal has not finished a write.</summary>
    Disk,

    /// <summary>The apply actor does not get to its work, so it renews no lease and ends none.</summary>
    Apply,

    /// <summary>A command waits for a damaged value.</summary>
    Value,
}

/// <summary>Finds the <see cref="Stall"/> of this node. It runs on the core actor, which never waits.</summary>
internal sealed class OwnStalls(NodeContext node, LogHost host, ValueExchange values)
{
    /// <summary>A short election timeout is meant for a dead leader, and not for a busy thread.</summary>
    private static readonly TimeSpan StalledApplyMin = TimeSpan.FromSeconds(1);

    /// <summary>The reads of the health pages fail after this time, so the node is then not ready.</summary>
    private static readonly TimeSpan UnreadyAfter = TimeSpan.FromSeconds(5);

    private readonly NodeOptions _options = node.Options;
    private readonly WaitGauge _batches = new(node.Options.Replica.HeartbeatInterval * 2);

    /// <summary>An idle leader gets no batch, but it needs turns to end leases.</summary>
    private readonly WaitGauge _turns = new(node.Options.Replica.HeartbeatInterval * 2);
    private ulong _batchesPosted;
    private ulong _pauses;

    /// <summary>The stall at the last <see cref="Look"/>.</summary>
    public Stall Current { get; private set; }

    /// <inheritdoc cref="NodeStatus.IsApplyStalled"/>
    public bool IsApplyStalledLong { get; private set; }

    public void BatchPosted() => _batchesPosted++;

    public void Look(Instant now)
    {
        var applyWait = MeasureApply(now);
        IsApplyStalledLong = applyWait >= UnreadyAfter;
        Current = host.OldestUnsynced <= now && now - host.OldestUnsynced >= _options.StalledSync ? Stall.Disk
            : values.IsStalledLong ? Stall.Value
            : applyWait >= _options.Replica.ElectionTimeout && applyWait >= StalledApplyMin ? Stall.Apply
            : Stall.None;
    }

    private TimeSpan MeasureApply(Instant now)
    {
        var progress = node.Applying;
        _batches.Sample(now, progress.BatchesEnded, _batchesPosted);
        _turns.Sample(now, progress.TurnsEnded, progress.TurnsBegun);
        if (progress.Pauses != _pauses)
        {
            _pauses = progress.Pauses;
            _batches.Excuse();
            _turns.Excuse();
        }
        return _batches.Wait > _turns.Wait ? _batches.Wait : _turns.Wait;
    }
}
