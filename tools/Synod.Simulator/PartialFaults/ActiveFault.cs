using Synod.Paxos;
using Synod.Simulation.Nodes;
using Synod.Simulation.WholeNodes;

namespace Synod.Simulator.PartialFaults;

/// <summary>Puts a <see cref="Combination"/> into machines, and takes it out again.</summary>
/// <param name="world">The world.</param>
/// <param name="fault">The fault.</param>
/// <param name="victim">The machine with the fault.</param>
/// <param name="peer">The other end, if only one link has the fault.</param>
internal sealed class ActiveFault(NodeWorld world, Combination fault, NodeMachine victim, NodeMachine peer)
{
    private LinkFault? _links;

    public NodeMachine Machine => victim;

    public Instant BeganAt { get; private set; }

    public bool IsActive { get; private set; }

    private IReadOnlyList<NodeMachine> Victims => fault.Victim == Victim.All ? world.Machines : [victim];

    /// <summary>Whether neither the machine nor its end of the one faulty link has the fault.</summary>
    public bool Spares(NodeMachine machine) => machine != victim && (fault.Place != Place.OneLink || machine != peer);

    public void Begin()
    {
        victim.Say($"has the fault: {fault}");
        BeganAt = world.Scheduler.Now;
        IsActive = true;
        if (fault.IsOfNetwork)
        {
            _links = new LinkFault(
                world, fault, [.. world.Network.All().Select(static link => (link.From, link.To)).Where(IsFaulty)]);
            _links.Begin();
            return;
        }
        foreach (var machine in Victims)
        {
            Impair(machine);
        }
    }

    /// <summary>A store that has stopped needs a restart. After any other fault the node must recover alone.</summary>
    public void End()
    {
        if (!IsActive)
        {
            return;
        }
        victim.Say("is repaired");
        IsActive = false;
        _links?.End();
        foreach (var machine in Victims)
        {
            machine.ActorFault = null;
            DiskOf(machine).MakePerfect();
        }
        if (fault is { Manner: Manner.Fails, IsOfNetwork: false })
        {
            victim.Crash(losesPower: false, TimeSpan.Zero);
        }
    }

    private DiskConditions DiskOf(NodeMachine machine) => machine.ConditionsOf(fault.Directory);

    private bool IsFaulty((int From, int To) link) => fault.Victim == Victim.All
        || (fault.Direction != Direction.Inbound && Joins(link.From, link.To))
        || (fault.Direction != Direction.Outbound && Joins(link.To, link.From));

    private bool Joins(int near, int far) =>
        near == victim.Index && (fault.Place == Place.AllLinks || far == peer.Index);

    private void Impair(NodeMachine machine)
    {
        var delay = TimeSpan.FromMilliseconds(fault.DelayMilliseconds);
        machine.IsUnattended = true;
        if (fault.Place == Place.Actor)
        {
            machine.ActorFault = fault.Actor with
            {
                Hangs = fault.Manner == Manner.Hangs,
                Throws = fault.Manner == Manner.Fails,
                Pause = fault.Manner == Manner.Crawls ? delay : TimeSpan.Zero,
            };
            return;
        }
        var disk = DiskOf(machine);
        disk.IsFrozen = fault.Manner == Manner.Hangs;
        disk.BlocksWrites = disk.IsFrozen;
        disk.FailsWrites = fault.Manner == Manner.Fails;
        if (fault.Manner == Manner.Crawls)
        {
            disk.SyncLeast = delay * 0.8;
            disk.SyncMost = delay;
        }
    }
}
