using Synod.Paxos.Multi;
using Synod.Simulation.Faults;
using Synod.Simulation.Judges;
using Synod.Simulation.Time;

namespace Synod.Simulation.Worlds;

/// <summary>
/// One node misses many decrees, and the peers that it asks for them freeze. There are no other faults, because each of
/// them would excuse a long wait.
/// </summary>
internal sealed record CatchUpWorld(World World, FreezingSources? Sources)
{
    private static readonly TimeSpan Absence = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan Freezing = TimeSpan.FromSeconds(20);

    public IReadOnlyList<string> Violations => World.Violations;

    /// <summary>Builds a world and runs it to its end.</summary>
    public static CatchUpWorld Run(ulong seed, Action<World>? prepare = null)
    {
        var chance = new Chance(seed ^ 0xCA7C);
        var world = new World(new WorldOptions
        {
            Seed = seed,
            Nodes = chance.OneIn(4) ? 5 : 3,
            Faults = FaultMix.None,
            Replica = new ReplicaOptions
            {
                CatchUpSlotsMax = chance.Between(2, 8),
                LogTailSlotsMax = chance.Between(1, 400),
            },
        });
        prepare?.Invoke(world);
        if (!world.Form())
        {
            world.Judges.Verdicts.Add("liveness", $"the cluster does not form: {world.Describe()}");
            return new(world, Sources: null);
        }
        var lagging = chance.Pick(world.Machines);
        lagging.Kill();
        world.StartClients();
        world.Run(Absence);
        world.ClientsRest = true;
        var sources = new FreezingSources(world, lagging, chance.Fork());
        sources.Start();
        new CatchUpJudge(world).Watch();
        lagging.Boot();
        world.Run(Freezing);
        sources.IsStopped = true;
        world.Heal([.. Enumerable.Range(0, world.Options.Nodes)]);
        world.DemandProgress(RandomWorld.ProgressWithin);
        world.Close();
        return new(world, sources);
    }
}
