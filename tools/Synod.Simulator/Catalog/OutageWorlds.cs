using Synod.Simulation.WholeNodes.Outages;

namespace Synod.Simulator.Catalog;

/// <summary>The worlds in which all nodes stop, and start again or are restored.</summary>
internal static class OutageWorlds
{
    public static WorldKind Deadlines { get; } =
        new("deadlines", "Times to live across outages, with wrong clocks", static run => RunDeadlines(run))
        {
            Batch = new(1, 4),
            SoakShare = 3,
        };

    public static WorldKind LostValues { get; } =
        new("lost-values", "Long values that are damaged on all members", static run => RunLostValues(run))
        {
            Batch = new(1, 6),
            SoakShare = 3,
        };

    public static SeedResult RunDeadlines(SeedRun run, DeadlineBug bug = DeadlineBug.None)
    {
        var deadlines = new DeadlineWorld(run.Seed, bug);
        run.Follow(deadlines.World.Scheduler);
        deadlines.Run();
        return NodeWorlds.ResultOf(deadlines.World, "",
        [
            .. SituationsOf(deadlines.Outage),
            new("a key ends while all nodes are down", deadlines.EndedInOutage),
            new("a lock outlasts its time while all nodes are down", deadlines.LocksOutlasted),
            new("a clock is wrong", deadlines.WrongClocks),
        ]);
    }

    public static SeedResult RunLostValues(SeedRun run, bool deletesLostKeys = false)
    {
        var values = new LostValueWorld(run.Seed, deletesLostKeys);
        run.Follow(values.World.Scheduler);
        values.Run();
        return NodeWorlds.ResultOf(values.World, "",
        [
            .. SituationsOf(values.Outage),
            new("a value comes back from the journal", values.FoundInJournal),
            new("a value is lost", values.Lost),
            new("a member joins beside a lost value", values.AddedBesideLoss),
        ]);
    }

    private static Situation[] SituationsOf(Outage outage) =>
        [new("all nodes restart", outage.Restarts), new("a backup is restored", outage.Restores)];
}
