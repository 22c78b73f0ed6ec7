using Synod.Paxos;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers.Nodes;

/// <summary>
/// Takes the place of the log: decides about the members, and tells each node at another time. A restarted node can first
/// hear of an older configuration.
/// </summary>
internal sealed class RegisterMembers(RegisterWorld world, Chance chance)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly List<Configuration> _all = [Configuration.OfMajority(world.Options.Nodes)];
    private int _sparesUsed;
    private bool _isStopped;

    public IReadOnlyList<Configuration> All => _all;

    /// <summary>The newest configuration.</summary>
    public Configuration Current => _all[^1];

    /// <summary>The configuration before it, or null.</summary>
    public Configuration? Previous => Changes > 0 ? _all[^2] : null;

    /// <summary>How often the members have changed.</summary>
    public int Changes => _all.Count - 1;

    /// <summary>Whether the newest change is complete.</summary>
    public bool IsSettled => world.Machines.Any(machine => machine.IsWell && Current.IsVoter(machine.Id)
        && machine.Process!.Node.Membership is { IsComplete: true } progress && progress.Configuration == Current.Number
        && !(machine.Process.Blobs?.Node.CompleteAt < Current.Number));

    private bool IsGradual => world.Options.Seed % 2 == 0;

    public Configuration Numbered(ulong number) => _all[(int)number - 1];

    /// <summary>Whether a machine must run: it is a member, or the newest change still needs it.</summary>
    public bool Needs(RegisterMachine machine) =>
        Current.IsVoter(machine.Id) || (Changes > 0 && _all[^2].IsVoter(machine.Id) && !IsSettled);

    public void Start()
    {
        if (world.Options.Spares > 0)
        {
            Plan(world.Options.MembersChangeEvery);
        }
    }

    public void Stop() => _isStopped = true;

    /// <summary>A node has recovered.</summary>
    public void Started(RegisterProcess process)
    {
        if (Changes > 0 && chance.OneIn(3))
        {
            Tell(process, Changes - 1);
            TellLater(process);
        }
        else
        {
            Tell(process, Changes);
        }
    }

    private void Plan(TimeSpan wait) => world.Scheduler.After(chance.Between(wait / 2, wait * 1.5), () =>
    {
        if (_isStopped)
        {
            return;
        }
        if (!IsSettled)
        {
            Plan(RetryAfter);
            return;
        }
        Change();
        Plan(world.Options.MembersChangeEvery);
    });

    private void Change()
    {
        var spares = world.Options.Spares - _sparesUsed;
        List<NodeId> members = [.. Current.Voters];
        var (removed, added) = (members.Count, spares, chance.Below(3)) switch
        {
            // The log adds or removes one voter at a time. Larger steps make a forgotten quorum easier to find.
            (2, >= 1, _) or (3 or 4, >= 1, 0) when IsGradual => (0, 1),
            ( > 3, _, _) or (3, >= 1, _) when IsGradual => (1, 0),
            (3, >= 2, 0) => (0, 2),
            ( >= 5, _, < 2) => (2, 0),
            (_, >= 1, _) => (1, 1),
            _ => (0, 0),
        };
        if (removed + added == 0)
        {
            return;
        }
        for (; removed > 0; removed--)
        {
            members.RemoveAt(chance.Below(members.Count));
        }
        for (; added > 0; added--)
        {
            members.Add(world.Machines[world.Options.Nodes + _sparesUsed++].Id);
        }
        _all.Add(new Configuration(Current.Number + 1, members, QuorumSystem.Majority(members.Count)));
        world.Scheduler.Note(TraceKind.Fault, 13, Current.Number);
        world.Scheduler.Say($"configuration {Current.Number}: {string.Join(' ', Current.Voters)}");
        foreach (var machine in world.Machines)
        {
            if (machine.Process is { IsRunning: true } process)
            {
                TellLater(process);
            }
            else if (Current.IsVoter(machine.Id))
            {
                machine.Boot();
            }
        }
    }

    private void TellLater(RegisterProcess process) => world.Scheduler.After(
        chance.Between(TimeSpan.Zero, chance.OneIn(4) ? TimeSpan.FromSeconds(1) : TimeSpan.FromMilliseconds(50)),
        () => Tell(process, Changes));

    private void Tell(RegisterProcess process, int place)
    {
        var previous = place > 0 ? _all[place - 1] : null;
        if (process.IsRunning && !process.IsPaused
            && (_all[place].IsVoter(process.Machine.Id) || previous?.IsVoter(process.Machine.Id) == true))
        {
            process.Blobs?.Configure(_all[place], previous);
            process.Node.Configure(_all[place], previous);
            process.WakeAll();
        }
        else if (process.IsPaused)
        {
            TellLater(process);
        }
    }
}
