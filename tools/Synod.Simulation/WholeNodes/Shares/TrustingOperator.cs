using Synod.Simulation.Time;

namespace Synod.Simulation.WholeNodes.Shares;

/// <summary>
/// Takes the status at its word. It asks any member, replaces as many disks as that member allows, and goes on as soon
/// as the members with the new disks are ready.
/// </summary>
internal sealed class TrustingOperator(PlacedCluster cluster, Chance chance)
{
    /// <summary>The status can stay low for as long as a move lasts. The operator then leaves a step out.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(6);

    /// <summary>Guarantee 4. The operator waits for it if a member is being removed, and so never gets ready.</summary>
    private static readonly TimeSpan LossShowsWithin = TimeSpan.FromSeconds(7);

    /// <summary>The steps in which it has replaced several disks at once.</summary>
    public int ReplacedTogether { get; private set; }

    /// <summary>The disks that it has replaced while a member had yet to fetch its share of a new layout.</summary>
    public int ReplacedDuringMoves { get; private set; }

    public int Replaced { get; private set; }

    /// <summary>Takes each member at most once, in a random order.</summary>
    /// <param name="members">The members whose disks it may replace.</param>
    public async Task ReplaceDisksAsync(IEnumerable<NodeMachine> members)
    {
        var waiting = members.OrderBy(_ => chance.Next()).ToList();
        while (waiting.Count > 0)
        {
            List<NodeMachine> allowed = [];
            await cluster.World.Routines.UntilAsync(Patience, () => (allowed = AllowedAmong(waiting)).Count > 0);
            if (allowed.Count == 0)
            {
                return;
            }
            waiting.RemoveAll(allowed.Contains);
            await ReplaceAsync(allowed);
        }
    }

    /// <summary>The disks of learners count only for the content. Those of voters also count for the quorums.</summary>
    private List<NodeMachine> AllowedAmong(List<NodeMachine> waiting)
    {
        if (chance.Pick(cluster.Members).Process is not { IsServing: true } asked)
        {
            return [];
        }
        var ready = waiting.FindAll(member => cluster.Members.Contains(member) && member.IsReady);
        var allowed = ready.Take(asked.DisksToleratedMax ?? 0).ToList();
        return allowed.Exists(cluster.IsVoter) ? [.. allowed.Take(asked.FailuresTolerated)] : allowed;
    }

    private async Task ReplaceAsync(List<NodeMachine> members)
    {
        Replaced += members.Count;
        ReplacedDuringMoves += cluster.IsMoving ? members.Count : 0;
        ReplacedTogether += members.Count > 1 ? 1 : 0;
        members.ForEach(cluster.Destroy);
        cluster.Judge.JudgeSurvival(cluster.Content.Needed, "after the status has allowed new disks");
        await cluster.World.Routines.DelayAsync(chance.OneIn(4) ? chance.Between(0, 5000) : 0);
        foreach (var member in members.Where(cluster.Members.Contains))
        {
            member.Settings = cluster.Tools.AsExisting(member);
            cluster.Tools.Start(member);
        }
        await cluster.Tools.UntilAsync(
            () => $"{string.Join(" or ", members)} does not become ready with a new disk",
            () => members.TrueForAll(member => member.IsReady || !cluster.Members.Contains(member)));
        if (!members.TrueForAll(cluster.Members.Contains))
        {
            await cluster.World.Routines.DelayAsync(LossShowsWithin);
        }
    }
}
