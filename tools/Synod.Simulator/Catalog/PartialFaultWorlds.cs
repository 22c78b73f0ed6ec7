using Synod.Simulator.PartialFaults;

namespace Synod.Simulator.Catalog;

/// <summary>The world in which one part of a member fails, and the operator believes the cluster.</summary>
internal static class PartialFaultWorlds
{
    public static WorldKind PartialFaults { get; } =
        new("partial-faults", "One link, lane, directory or actor fails, and the operator trusts the status", Run)
        {
            Batch = new(1, 12),
            SoakShare = 8,
        };

    private static SeedResult Run(SeedRun run)
    {
        var faults = new PartialFaultWorld(run.Seed);
        var drawn = faults.Combination;
        run.Follow(faults.World.Scheduler);
        try
        {
            faults.Run();
        }
        catch (Exception thrown)
        {
            return SeedResult.Failed($"exception: {thrown}") with { Plan = drawn.ToString() };
        }
        return NodeWorlds.ResultOf(faults.World, drawn.ToString(),
        [
            new("a member is taken away as the status allows", faults.Status.TakenAway),
            Of("the status withdraws its spare", faults.Status.WasWithdrawn),
            Of("a majority serves beside a fault", faults.Service.HasJudgedMajority),
            Of("all members are overloaded", drawn.Victim == Victim.All),
            Of("a cluster grows from one member", drawn.Stage == Stage.Growing),
            Of("a cluster shrinks to one member", drawn.Stage == Stage.Shrinking),
            Of("the chunks have three copies", drawn.HasThreeCopies),
            Of("a ZODB database meets a fault", drawn.Group == GroupCode.Zodb),
            Of("typed state meets a fault", drawn.Group == GroupCode.TypedState),
            Of("a change of members waits for the repair", faults.HasDelayedChange),
        ]);

        static Situation Of(string name, bool hasHappened) => new(name, hasHappened ? 1 : 0);
    }
}
