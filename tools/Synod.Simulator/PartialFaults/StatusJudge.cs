using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;

namespace Synod.Simulator.PartialFaults;

/// <summary>Judges that the status promises neither too much nor too little. It knows no symptom.</summary>
internal sealed class StatusJudge(JudgedCluster cluster)
{
    /// <summary>The time that guarantee 4 gives the status to show a sudden fault.</summary>
    public static readonly TimeSpan ShowsWithin = TimeSpan.FromSeconds(7);

    private static readonly TimeSpan RecoversWithin = TimeSpan.FromSeconds(60);

    /// <summary>The members that were taken away during the fault, because a status allowed it.</summary>
    public int TakenAway { get; private set; }

    /// <summary>Whether no member has promised a spare during the fault.</summary>
    public bool WasWithdrawn { get; private set; }

    private int FullStrength => (cluster.Tools.Members.Count - 1) / 2;

    /// <summary>Believes the first member that promises a spare, and takes sound members away.</summary>
    public async Task TakeAwayAsync(ActiveFault fault, bool losesDisks)
    {
        await cluster.DelayUntilAsync(fault.BeganAt + ShowsWithin);
        foreach (var asked in cluster.Running())
        {
            if (await cluster.StatusAsync(asked) is { FailuresTolerated: > 0 and var failures })
            {
                var taken = cluster.Running().Where(fault.Spares).Take(failures).ToList();
                taken.ForEach(member => TakeAway(member, losesDisks));
                TakenAway = taken.Count;
                // The status promises nothing for the clients of a faulty member that the majority does not need.
                var running = cluster.Running();
                var others = running.FindAll(member => member != fault.Machine);
                var entries = others.Count > cluster.Tools.Members.Count / 2 ? others : running;
                await cluster.RequireWritesAsync(
                    "spare", $"without {string.Join(" and ", taken)}, as {asked} has allowed", entries);
                return;
            }
        }
        WasWithdrawn = true;
    }

    public static void TakeAway(NodeMachine member, bool losesDisk)
    {
        member.Stop();
        if (losesDisk)
        {
            member.Wipe();
            member.Say("has an empty disk");
        }
    }

    /// <summary>The running members must have each acknowledged write. Call it after the end of the fault.</summary>
    public async Task AuditAsync()
    {
        var member = cluster.Running()[0];
        foreach (var write in cluster.Client.Acknowledged.ToList())
        {
            if (!await cluster.SucceedsAsync(RecoversWithin, () => cluster.Client.FindsAsync(member, write)))
            {
                cluster.Complain("acknowledged writes", $"{write.Store} cannot read {write.Key} at {member}");
                return;
            }
        }
    }

    public async Task AwaitFullStrengthAsync()
    {
        foreach (var member in cluster.Running())
        {
            if (!await cluster.SucceedsAsync(RecoversWithin, () => IsStrongAsync(member)))
            {
                cluster.Complain("strength", $"{member} never reports the full strength{WeaknessesAt(member)}");
            }
        }
    }

    /// <summary>After a pause without any question, the first answer of each member must be right.</summary>
    public async Task RequireFullStrengthAsync()
    {
        await AwaitFullStrengthAsync();
        await cluster.World.Routines.DelayAsync(cluster.Chance.Between(TimeSpan.FromSeconds(1), ShowsWithin * 1.5));
        foreach (var member in cluster.Running())
        {
            if (!await IsStrongAsync(member))
            {
                cluster.Complain("strength", $"{member} reports a calm cluster as weak{WeaknessesAt(member)}");
            }
        }
    }

    private static string WeaknessesAt(NodeMachine member) =>
        string.Concat(member.Reachable?.Life.Health.Weaknesses.Select(static each => $" ({each.Text})") ?? []);

    private async Task<bool> IsStrongAsync(NodeMachine member) =>
        await cluster.StatusAsync(member) is { Phase: NodePhase.Ready } state && state.FailuresTolerated == FullStrength
        && member.Reachable?.Life.Health.Weaknesses is [];
}
