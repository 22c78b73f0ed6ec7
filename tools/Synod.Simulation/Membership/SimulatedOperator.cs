using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Membership;

internal enum OperatorStep
{
    Add,
    AddLearnerAndPromote,
    RemoveOldest,
    RemoveLeader,
    Wipe,
}

/// <summary>Changes the members step by step while faults happen. It repeats each request through any node.</summary>
internal sealed class SimulatedOperator(World world, Chance chance, IReadOnlyList<OperatorStep> plan)
{
    private readonly Dictionary<Machine, ulong> _durableConfigurations = [];
    private int _step;
    private int _nextSpare = world.Options.Nodes - world.Options.Spares;

    public bool IsDone => _step == plan.Count;

    public void Start() => Continue(Steps().GetEnumerator());

    public override string ToString() => $"step {_step + 1} of {string.Join(' ', plan)}; members {world.Members}"
        + (world.Guest is { } guest ? $" (in the second group: {guest.Members})" : "");

    private void Continue(IEnumerator<bool> steps)
    {
        if (steps.MoveNext())
        {
            var pause = chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(300));
            world.Scheduler.After(pause, () => Continue(steps));
        }
    }

    /// <summary>Each element is a pause.</summary>
    private IEnumerable<bool> Steps()
    {
        for (; !IsDone; _step++)
        {
            var members = world.Machines.Where(m => m.IsMember).ToList();
            var pauses = plan[_step] switch
            {
                OperatorStep.RemoveOldest => Remove(members[0]),
                OperatorStep.RemoveLeader => Remove(world.Leader() is { IsMember: true } leader ? leader : members[^1]),
                OperatorStep.Wipe => Wipe(chance.Pick(members)),
                var add => Add(world.Machines[_nextSpare++], add == OperatorStep.AddLearnerAndPromote),
            };
            foreach (var pause in pauses)
            {
                yield return pause;
            }
        }
    }

    private IEnumerable<bool> Add(Machine machine, bool asLearner)
    {
        while (!machine.IsMember)
        {
            yield return Ask(new AddMember(machine.PeerUrl, asLearner));
        }
        machine.Boot();
        while (!EntryOf(machine)!.IsVoter)
        {
            yield return asLearner && Ask(new PromoteMember(EntryOf(machine)!.PublicId));
        }
    }

    /// <summary>The removed machine keeps running, so that it could disturb the others.</summary>
    private IEnumerable<bool> Remove(Machine machine)
    {
        while (machine.IsMember)
        {
            var id = EntryOf(machine)?.PublicId ?? Member.PublicIdOf(world.ClusterId, machine.Name);
            yield return Ask(new RemoveMember(id));
        }
    }

    private IEnumerable<bool> Wipe(Machine machine)
    {
        Machine[] disks = machine.Guest is { } guest && chance.OneIn(2) ? [machine, guest] : [machine];
        while (!disks.All(disk => CanLoseOneDisk(disk.World)))
        {
            yield return true;
        }
        machine.LosePower();
        var before = disks.ToDictionary(disk => disk, disk => EntryOf(disk)?.Incarnation ?? 1);
        Array.ForEach(disks, disk => disk.Wipe());
        machine.Boot();
        while (!disks.All(disk => EntryOf(disk) is { IsVoter: true } entry && entry.Incarnation > before[disk]))
        {
            yield return true;
        }
    }

    /// <summary>A configuration of two voters needs both disks, until all members have durably left it.</summary>
    private bool CanLoseOneDisk(World group)
    {
        var members = group.Machines.Where(m => m.IsMember).ToList();
        foreach (var machine in members)
        {
            if (machine.IsWell && machine.Life!.Node is { Status.Serving: true } node
                && node.Records.Asked == node.Records.Durable && node.Configuration.IsVoter(machine.Id))
            {
                _durableConfigurations[machine] = node.Configuration.Number;
            }
        }
        return members.All(m => _durableConfigurations.GetValueOrDefault(m) == (group.Members?.Number ?? 1));
    }

    private static MemberEntry? EntryOf(Machine machine) => machine.World.Members?.Find(machine.Id);

    private bool Ask(MemberChange change)
    {
        if (chance.Pick(world.Machines.Where(m => m.IsMember).ToList()) is { IsWell: true } machine)
        {
            machine.Life!.Node!.Submit(new Request(change, world));
        }
        return true;
    }

    private sealed class Request(MemberChange change, World world) : MemberChangeRequest(change)
    {
        public override void Done(MemberList list) => world.Scheduler.Say($"{Change}: done");

        public override void Refused(MemberRefusal refusal) => world.Scheduler.Say($"{Change}: {refusal}");

        public override void Fail(Failure failure) => world.Scheduler.Say($"{Change}: {failure}");
    }
}
