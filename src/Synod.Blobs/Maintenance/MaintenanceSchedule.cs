using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>Starts the passes of a voter, and finds out when a change of members is complete.</summary>
internal sealed class MaintenanceSchedule(BlobNode node)
{
    private readonly MaintenancePass _pass = new(node);

    public ulong CompleteAt { get; private set; }

    public (ulong Under, IReadOnlyList<NodeId> Members) Holders { get; private set; } = (0, []);

    /// <summary>
    /// The members, if this node may work for them. After the registers are complete, no upload can begin on a node
    /// that still uses the old voters.
    /// </summary>
    private BlobMembers? Ready => node.Environment.Members() is { AreRegistersComplete: true } members
        && members.Voters.IsVoter(node.Environment.Self)
        ? members
        : null;

    public void Start()
    {
        node.Actor.Start(RunPassesAsync);
        node.Actor.Start(WatchProgressAsync);
        if (node.Environment.Clock is not null)
        {
            node.Actor.Start(node.Clock.RunAsync);
        }
    }

    private async Task RunPassesAsync()
    {
        var (due, retry, seen) = (node.Actor.Now, node.Options.RetryAfter, (0UL, 0L));
        while (true)
        {
            await node.Actor.DelayAsync(node.Options.RetryAfter);
            var isFull = node.Environment.IsDiskFull();
            var hasSpaceAgain = (node.Counters.WasDiskFull |= isFull) && !isFull;
            if (Ready is { Voters: var voters }
                && (node.Actor.Now >= due || hasSpaceAgain || seen != (voters.Number, node.Calls.LinksOpened)))
            {
                seen = (voters.Number, node.Calls.LinksOpened);
                var isComplete = await TryAsync(() => _pass.RunAsync(voters));
                node.Counters.WasDiskFull = isFull;
                var interval = node.Options.CollectInterval;
                retry = isComplete ? node.Options.RetryAfter : retry * 2 < interval ? retry * 2 : interval;
                due = node.Actor.Now + (isComplete ? interval : retry);
            }
        }
    }

    private async Task WatchProgressAsync()
    {
        while (true)
        {
            if (Ready is { } members && members.Voters.Number > CompleteAt
                && (members.Previous is null || await TryAsync(() => IsQuorumRepairedAsync(members.Voters))))
            {
                CompleteAt = members.Voters.Number;
            }
            await node.Actor.DelayAsync(node.Options.RetryAfter);
        }
    }

    private async Task<bool> IsQuorumRepairedAsync(Configuration voters)
    {
        var repaired = MemberSet.Empty;
        foreach (var voter in voters.Voters)
        {
            var progress = await node.Registers.ReadAsync(RegisterKeys.OfProgress(voter));
            if (RecordCodec.ReadNumber(progress.Payload) >= voters.Number)
            {
                repaired = repaired.With(voters.PlaceOf(voter));
            }
        }
        Holders = (voters.Number, [.. voters.Voters.Where(voter => repaired.Contains(voters.PlaceOf(voter)))]);
        return voters.Quorums.IsPhase2Quorum(repaired);
    }

    private async Task<bool> TryAsync(Func<Task<bool>> work)
    {
        try
        {
            return await work();
        }
        catch (BlobException e)
        {
            node.Environment.Warn(e.Message);
            return false;
        }
    }
}
