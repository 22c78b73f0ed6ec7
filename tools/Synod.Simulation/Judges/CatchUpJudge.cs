using Synod.Paxos;
using Synod.Simulation.Nodes;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Judges;

/// <summary>
/// A running node that is behind a running peer learns a decree within a few election timeouts, whatever its other
/// peers do. The rule holds only while the links between running nodes and their disks work.
/// </summary>
internal sealed class CatchUpJudge(World world)
{
    /// <summary>One to notice that a peer is frozen, one for the next peer in five nodes, and a margin.</summary>
    private const int ElectionTimeoutsMax = 3;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<Machine, (Slot UpTo, Instant Since)> _behind = [];

    /// <summary>Looks at all nodes from now until the world ends.</summary>
    public void Watch()
    {
        var running = world.Machines.Where(static machine => machine.IsWell).ToList();
        foreach (var machine in world.Machines)
        {
            var ahead = machine.IsWell ? running.Find(peer => ChosenAt(peer) > ChosenAt(machine)) : null;
            if (ahead is null)
            {
                _behind.Remove(machine);
            }
            else if (!_behind.TryGetValue(machine, out var last) || last.UpTo != ChosenAt(machine))
            {
                _behind[machine] = (ChosenAt(machine), world.Scheduler.Now);
            }
            else if (world.Scheduler.Now - last.Since > world.Options.Replica.ElectionTimeout * ElectionTimeoutsMax)
            {
                _behind.Remove(machine);
                world.Judges.Verdicts.Add(
                    "catch-up", $"{machine.Name} waits although {ahead.Name} has the next slot: {world.Describe()}");
            }
        }
        world.Scheduler.After(LookEvery, Watch);
    }

    private static Slot ChosenAt(Machine machine) => machine.Life!.Node!.Status.ChosenUpTo;
}
