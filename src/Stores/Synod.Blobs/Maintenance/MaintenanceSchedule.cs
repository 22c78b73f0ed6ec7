using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>Starts the passes of a member, and finds out when a change of members is complete.</summary>
internal sealed class MaintenanceSchedule(BlobNode node)
{
    private readonly DiskReview _disk = new(node);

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

    /// <summary>A pass follows each change of this; null while none can run.</summary>
    private (bool IsPlaced, ulong Number, long Links, bool IsClosed)? Occasion => node.Placement switch
    {
        { IsOn: true, Layout: not null } keeper when node.Ledger.Known is { } ledger =>
            (true, ledger.ChecksFrom, node.Calls.LinksOpened, keeper.IsClosed),
        { IsOn: false, AwaitsSetting: false } when Ready is { } members =>
            (false, members.Voters.Number, node.Calls.LinksOpened, false),
        _ => null,
    };

    public void Start()
    {
        node.Actor.Start(RunPassesAsync);
        node.Actor.Start(WatchProgressAsync);
        if (node.Environment.Clock is not null)
        {
            node.Actor.Start(node.Clock.RunAsync);
        }
        if (node.Environment.Placement is { } host)
        {
            Repeat(() => node.Placement.FollowAsync(host));
            node.Actor.Start(node.Ledger.RunAsync);
            Repeat(node.Admission.WithdrawAsync);
            Repeat(node.Census.RunIfDueAsync);
            Repeat(() =>
            {
                node.Relay.Expire();
                node.Placement.Exchange(host);
                return Task.CompletedTask;
            });
        }
    }

    private void Repeat(Func<Task> step) => node.Actor.Start(async () =>
    {
        while (true)
        {
            await node.Actor.DelayAsync(node.Options.RetryAfter);
            try
            {
                await step();
            }
            catch (BlobException e)
            {
                node.Environment.Warn(e.Message);
                await node.Actor.DelayAsync(node.Options.ResendAfter);
            }
        }
    });

    private async Task RunPassesAsync()
    {
        var (pass, share) = (new MaintenancePass(node, _disk), new SharePass(node, _disk));
        var (due, retry, seen) = (node.Actor.Now, node.Options.RetryAfter, Occasion);
        while (true)
        {
            await node.Actor.DelayAsync(node.Options.RetryAfter);
            var isFull = node.Environment.IsDiskFull();
            var hasSpaceAgain = (node.Counters.WasDiskFull |= isFull) && !isFull;
            if (Occasion is { } occasion && (node.Actor.Now >= due || hasSpaceAgain || seen != occasion))
            {
                seen = occasion;
                var isComplete = await TryAsync(
                    () => occasion.IsPlaced ? share.RunAsync() : pass.RunAsync(node.Members.Voters));
                node.Counters.WasDiskFull = isFull;
                var interval = node.Options.CollectInterval;
                retry = isComplete ? node.Options.RetryAfter : retry * 2 < interval ? retry * 2 : interval;
                due = node.Actor.Now + (isComplete ? interval : retry);
            }
            else if (share.Handover.IsDue && !await TryAsync(share.Handover.RunAsync))
            {
                due = Instant.Min(due, node.Actor.Now + retry);
            }
        }
    }

    private async Task WatchProgressAsync()
    {
        while (true)
        {
            if (Ready is { } members && members.Voters.Number > CompleteAt
                && (members.Previous is null || node.Placement.IsOn
                    || await TryAsync(() => IsQuorumRepairedAsync(members.Voters))))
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
