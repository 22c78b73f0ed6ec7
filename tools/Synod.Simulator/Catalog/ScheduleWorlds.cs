using Synod.Simulator.Schedules;

namespace Synod.Simulator.Catalog;

internal static class ScheduleWorlds
{
    public static WorldKind Schedules { get; } =
        new("schedules", "A thousand occurrences of a scheduled job", Run) { Batch = new(1, 12) };

    private static SeedResult Run(SeedRun run)
    {
        var world = new ScheduleWorld(run.Seed);
        run.Follow(world.Scheduler);
        var violations = world.Run();
        return SeedResult.Of(world.Scheduler, violations,
        [
            new("an occurrence gets its outcome", world.Records.Outcomes, PerSeedMin: 1000),
            .. Enum.GetValues<ScheduleSituation>().Select(
                situation => new Situation($"{situation}", world.Reached.Count(each => each == situation))),
        ]);
    }
}
