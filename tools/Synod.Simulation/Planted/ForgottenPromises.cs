using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Storage;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Nodes;
using static Synod.Simulation.Planted.PrivateFields;

namespace Synod.Simulation.Planted;

/// <summary>Breaks the rule of decision 0010 in the private state of real nodes.</summary>
internal static class ForgottenPromises
{
    private static readonly TimeSpan RestartEvery = TimeSpan.FromMilliseconds(50);

    public static void Plant(RegisterWorld world)
    {
        world.Recovered = IgnoreMark;
        RestartBetweenRivals(world);
    }

    /// <summary>
    /// Two proposers reach only the third node, which restarts often. Random faults rarely arrange this. Without it,
    /// another acceptor that remembers the promise hides the bug.
    /// </summary>
    public static void RestartBetweenRivals(RegisterWorld world)
    {
        for (var at = RestartEvery; at < world.Options.Chaos; at += RestartEvery)
        {
            world.Scheduler.After(at, () =>
            {
                foreach (var (from, to, conditions) in world.Network.All())
                {
                    conditions.IsCut |= from < 2 && to < 2;
                }
                if (world.Machines[2] is { Process.IsRunning: true } machine)
                {
                    machine.Kill();
                    machine.Boot();
                }
            });
        }
    }

    /// <summary>The acceptor keeps only the promises that have a record. It ignores its ballot mark.</summary>
    public static void IgnoreMark(RegisterProcess process)
    {
        var acceptor = PartOf<RegisterAcceptor>(process.Node);
        var floor = new RegisterFloor(PartOf<RegisterStorage>(process.Node).Floor);
        FieldOf<RegisterFloor>(acceptor).SetValue(acceptor, floor);
        FieldOf<Ballot>(acceptor).SetValue(acceptor, Ballot.None);
        acceptor.PromiseAll(acceptor.RefusedUpTo);
    }
}
