using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulator.PartialFaults;

/// <summary>
/// An operator who changes the members during a fault, and takes each answer at its word. The cluster may delay a
/// change. The operator then repairs the fault, and the change must end.
/// </summary>
internal sealed class Resizing(JudgedCluster cluster, ActiveFault fault)
{
    private static readonly TimeSpan RepairAfter = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(60);

    private OperatorTools Tools => cluster.Tools;

    /// <summary>Like <c>synod member add --wait</c>.</summary>
    public async Task AddAsync(NodeMachine machine)
    {
        var name = machine.Settings.Name;
        await CompleteAsync($"{machine} is not added", async () =>
            EntryOf(machine) is not null || await AskAsync(new AddMember(machine.Url.ToString(), false, name)));
        Tools.Members.Add(machine);
        machine.Disk.IsSuspect = fault.IsActive; // A new member that reaches no other one ends, and starts again.
        Tools.Start(machine);
        await CompleteAsync($"{machine} gets no vote", () => Task.FromResult(EntryOf(machine)?.IsVoter == true));
        await CompleteAsync($"{machine} gets no copies", () => HasCopiesAsync(name));
        machine.Say("votes");
    }

    /// <summary>
    /// Like <c>etcdctl member remove</c>. The machine is discarded right after the answer. If the answer is lost, it
    /// runs until the list has dropped it. The faulty member itself is not repaired. It is stopped if its removal is
    /// refused, and an accepted removal must end beside it.
    /// </summary>
    public async Task RemoveAsync(NodeMachine machine)
    {
        await CompleteAsync($"no member knows {machine}", () => Task.FromResult(EntryOf(machine) is not null));
        var removal = new RemoveMember(EntryOf(machine)!.PublicId);
        machine.Disk.IsSuspect = true;
        await CompleteAsync(
            $"{machine} is not removed",
            async () => (Tools.List is not null && EntryOf(machine) is null) || await AskAsync(removal),
            machine == fault.Machine ? StopIfRefused : null);
        Tools.Members.Remove(machine);
        StatusJudge.TakeAway(machine, losesDisk: true);

        void StopIfRefused()
        {
            if (EntryOf(machine) is { IsVoter: true })
            {
                machine.Stop();
            }
        }
    }

    private MemberEntry? EntryOf(NodeMachine machine) => OperatorTools.EntryOf(machine.Settings.Name, Tools.List);

    private async Task<bool> HasCopiesAsync(string name)
    {
        var asked = cluster.Running()[0];
        return await cluster.StatusAsync(asked) is { Phase: NodePhase.Ready or NodePhase.Joining }
            && asked.Reachable?.Life.Health.Weaknesses
                .All(each => each.Member != name || each.Cause is "disk_full" or "chunks_missing" or "slow") == true;
    }

    private async Task<bool> AskAsync(MemberChange change)
    {
        if (cluster.Running()[0].Reachable is not { } process)
        {
            return false;
        }
        var answer = Tools.AskAsync(process, change);
        var timeout = cluster.World.Routines.DelayAsync(JudgedCluster.AnswerWithin);
        return await Task.WhenAny(answer, timeout) == answer && await answer;
    }

    private async Task CompleteAsync(string otherwise, Func<Task<bool>> step, Action? remedy = null)
    {
        var completion = cluster.SucceedsAsync(RepairAfter + EndsWithin, step);
        if (await Task.WhenAny(completion, cluster.World.Routines.DelayAsync(RepairAfter)) != completion)
        {
            (remedy ?? fault.End)();
        }
        if (!await completion)
        {
            throw new TimeoutException(otherwise);
        }
    }
}
