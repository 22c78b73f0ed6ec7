using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Faults;

/// <summary>
/// Lets slices and commands take time until the world is healed. So writes, snapshots, crashes and elections fall
/// between two slices of a read, and between two pauses of a command.
/// </summary>
internal static class SlowCommands
{
    private static readonly TimeSpan StepMost = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan StallMost = TimeSpan.FromMilliseconds(600);
    private static readonly TimeSpan AbsenceMost = TimeSpan.FromMilliseconds(700);

    /// <summary>Members forget their decrees at once, so one that has missed a few needs a snapshot.</summary>
    public static WorldOptions WithShortLog(WorldOptions options) => options with
    {
        Replica = options.Replica with { LogTailSlotsMax = 4 },
        Journal = RandomWorld.TinyJournal() with { AlignmentBytes = 4 << 10 },
        Snapshots = new() { EveryDecrees = 10, JournalPerSnapshotMin = 0, TailDecrees = 0 },
    };

    public static void Start(World world, FaultInjector faults, Chance chance, TimeSpan length)
    {
        var turnMost = chance.Between(StepMost, StepMost * 4);
        var stallsOneIn = chance.Between(100, 600);
        world.ApplyLatency = () => chance.Between(StepMost / 1000, world.IsHealed ? StepMost / 100 : turnMost);

        // A command that works runs the world inside its own event, so the script cannot heal it meanwhile. Without an
        // end of their own, members with a backlog could take turns at that for any time.
        var end = world.Scheduler.Now + length;
        world.WorkAfterPause = _ => world.Scheduler.Now >= end ? TimeSpan.Zero
            : chance.OneIn(stallsOneIn) ? chance.Between(StepMost, StallMost)
            : chance.OneIn(4) ? chance.Between(TimeSpan.Zero, StepMost) : TimeSpan.Zero;
        faults.Repeat(AbsenceMost, 3 * AbsenceMost, chance, () => CutOffBriefly(world, chance));
    }

    /// <summary>The member still serves its clients when it returns and gets a snapshot.</summary>
    private static void CutOffBriefly(World world, Chance chance)
    {
        var member = chance.Below(world.Options.Nodes);
        var links = world.Network.All().Where(link => link.From == member || link.To == member)
            .Select(static link => link.Conditions).Where(static link => !link.IsCut).ToList();
        links.ForEach(static link => link.IsCut = true);
        world.Scheduler.After(
            chance.Between(AbsenceMost / 3, AbsenceMost), () => links.ForEach(link => link.IsCut &= world.IsHealed));
    }
}
