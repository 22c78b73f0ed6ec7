using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>Causes verdicts while requests wait on any member, and lets the stores act on them.</summary>
internal sealed class TrafficWatch(StoreContext context, HostedStores stores)
{
    /// <summary>It bridges the time between a request that has timed out and the next one.</summary>
    public static readonly TimeSpan ReportHoldsFor = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan ReportEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(3);

    private readonly ProofLinks _links = context.Links.Proofs;
    private readonly SortedList<uint, WaitingWrites> _writes = [];

    /// <summary>For each store, its leader and the first look that has seen it.</summary>
    private readonly ConcurrentDictionary<uint, (NodeId Leader, Instant Since)> _leaders = [];

    public static bool NeedsVerdict(Instant now, Instant reportedAt, IProofSource proofs) =>
        proofs.Last is not { } last || (reportedAt > last.AskedAt && now - last.AskedAt >= AskEvery);

    /// <summary>See <see cref="MemberVerdict.Waiting"/>. Any thread may call it.</summary>
    public List<(NodeId Member, uint Store)> WaitingAt(Instant now) =>
        [.. from wait in _links.Waits where now - wait.Value < ReportHoldsFor orderby wait.Key select wait.Key];

    /// <summary>Since when a member has led a store; null if that is news. Any thread may call it.</summary>
    public Instant? LeadsSince(NodeId member, StoreName store) =>
        _leaders.TryGetValue(store.Number, out var seen) && seen.Leader == member ? seen.Since : null;

    /// <summary>Call it once in a heartbeat interval.</summary>
    public void Look(IProofSource proofs)
    {
        var now = context.Machine.Now;
        var voters = context.Board.List?.Voters.Voters ?? [];
        foreach (var (name, store) in stores.Entries)
        {
            if (!_writes.TryGetValue(name.Number, out var writes))
            {
                writes = new WaitingWrites(context.Settings.HeartbeatInterval * 2);
                _writes[name.Number] = writes;
            }
            store.Follow(proofs);
            var work = store.Work;
            writes.Take(now, work);
            if (work.Leader is { } leader && LeadsSince(leader, name) is null)
            {
                _leaders[name.Number] = (leader, now);
            }
            // Every majority of fewer voters has all of them, so none can do better.
            if (voters.Count > 2 && DoWait(name, writes, voters))
            {
                Report(now, name, voters);
            }
        }
        if (!_links.Waits.IsEmpty)
        {
            FollowReports(now, proofs);
        }
    }

    /// <summary>Without a log, quick reads can hide the writes that wait for a disk.</summary>
    private bool DoWait(StoreName store, WaitingWrites writes, IReadOnlyList<NodeId> voters) =>
        (!store.HasLog && stores.Stalls.PartOf(store) == StalledPart.Disk)
        || (writes.AreLate
            && !writes.IsExplainedBy(voters.Max(voter => context.Links.Peers.DelayOf(voter, PeerLane.Data).Progress)));

    private void Report(Instant now, StoreName store, IReadOnlyList<NodeId> voters)
    {
        var self = context.Keys.Node.Status.Self;
        if (_links.Waits.TryGetValue((self, store.Number), out var last) && now - last < ReportEvery)
        {
            return;
        }
        foreach (var member in voters.Union([self]))
        {
            _links.SendIfLinked(member, new WaitNotice(store.Number));
        }
    }

    private void FollowReports(Instant now, IProofSource proofs)
    {
        foreach (var wait in _links.Waits)
        {
            if (now - wait.Value >= ReportHoldsFor)
            {
                _links.Waits.TryRemove(wait);
            }
            else if (NeedsVerdict(now, wait.Value, proofs))
            {
                proofs.Ask();
            }
        }
    }
}
