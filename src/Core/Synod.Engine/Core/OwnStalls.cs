using Synod.Contracts;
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

    /// <summary>The data lanes to a quorum deliver nothing.</summary>
    Links,
}

/// <summary>Finds the <see cref="Stall"/> of this node. It runs on the core actor, which never waits.</summary>
internal sealed class OwnStalls(NodeContext node, LogHost host, ValueExchange values)
{
    /// <summary>A short election timeout is meant for a dead leader, and not for a busy thread.</summary>
    private static readonly TimeSpan StalledApplyMin = TimeSpan.FromSeconds(1);

    /// <summary>The reads of the health pages fail after this time, so the node is then not ready.</summary>
    private static readonly TimeSpan UnreadyAfter = TimeSpan.FromSeconds(5);

    /// <summary>TCP can need this long to repeat a lost packet three times.</summary>
    private static readonly TimeSpan StalledLane = TimeSpan.FromSeconds(3);

    /// <summary>The delay that a peer has reported holds for two seconds after the lane has recovered.</summary>
    private static readonly TimeSpan LanesStalledFor = TimeSpan.FromSeconds(3);

    private readonly NodeOptions _options = node.Options;
    private readonly WaitGauge _batches = new(node.Options.Replica.HeartbeatInterval * 2);

    /// <summary>An idle leader gets no batch, but it needs turns to end leases.</summary>
    private readonly WaitGauge _turns = new(node.Options.Replica.HeartbeatInterval * 2);
    private readonly WaitGauge _lanes = new(node.Options.Replica.HeartbeatInterval * 2);
    private readonly List<NodeId> _withoutDataLane = [];
    private ulong _batchesPosted;
    private ulong _pauses;

    /// <summary>The stall at the last <see cref="Look"/>.</summary>
    public Stall Current { get; private set; }

    /// <inheritdoc cref="NodeStatus.IsApplyStalled"/>
    public bool IsApplyStalledLong { get; private set; }

    public void BatchPosted() => _batchesPosted++;

    /// <summary>Takes a LinkUp or a LinkDown.</summary>
    public void LinkChanged(in PeerEvent e)
    {
        if (e.Lane != PeerLane.Data)
        {
            return;
        }
        _withoutDataLane.Remove(e.From);
        if (e.Kind == PeerEventKind.LinkDown)
        {
            _withoutDataLane.Add(e.From);
        }
    }

    /// <summary>Whether a record has waited so long for the journal.</summary>
    public bool HasDiskWaited(Instant now, TimeSpan time) =>
        host.OldestUnsynced <= now && now - host.OldestUnsynced >= time;

    public void Look(Instant now)
    {
        var applyWait = MeasureApply(now);
        IsApplyStalledLong = applyWait >= UnreadyAfter;
        _lanes.SampleCondition(now, host.IsLeading && AreLanesStalled());
        Current = HasDiskWaited(now, _options.StalledSync) ? Stall.Disk
            : values.IsStalledLong ? Stall.Value
            : applyWait >= _options.Replica.ElectionTimeout && applyWait >= StalledApplyMin ? Stall.Apply
            : _lanes.Wait >= LanesStalledFor ? Stall.Links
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

    /// <summary>A peer with a stall of its own takes no data, so its lane says nothing about this node.</summary>
    private bool AreLanesStalled()
    {
        var (voters, quorums) = (host.Configuration.Voters, host.Configuration.Quorums);
        var (sound, reached) = (MemberSet.Empty, MemberSet.Empty);
        for (var place = 0; place < voters.Count; place++)
        {
            var isSelf = voters[place] == _options.Self;
            if (isSelf || host.KeepsUp(voters[place]))
            {
                sound = sound.With(place);
                reached = isSelf || Delivers(voters[place]) ? reached.With(place) : reached;
            }
        }
        return quorums.IsPhase2Quorum(sound) && !quorums.IsPhase2Quorum(reached);
    }

    /// <summary>A narrow line delivers, however long its queue is.</summary>
    private bool Delivers(NodeId peer) => !_withoutDataLane.Contains(peer)
        && node.Peers.DelayOf(peer, PeerLane.Data) is var delay && delay.Queued - delay.Progress < StalledLane;
}
