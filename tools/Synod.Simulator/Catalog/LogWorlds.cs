using Synod.Engine.Snapshots;
using Synod.Paxos.Multi;
using Synod.Simulation.Clients;
using Synod.Simulation.Membership;
using Synod.Simulation.SingleDecree;
using Synod.Simulation.Worlds;

namespace Synod.Simulator.Catalog;

/// <summary>The worlds of one replicated log, and of one decree.</summary>
internal static class LogWorlds
{
    public static WorldKind Log { get; } = new("log", "The keys on one log, under all faults", RunLog)
    {
        Batch = new(1, 200),
        SoakShare = 2,
    };

    public static WorldKind CatchUp { get; } = new("catch-up", "A lagging node whose peers freeze", RunCatchUp)
    {
        Batch = new(1, 8),
    };

    public static WorldKind Members { get; } = new("members", "Changes of members under all faults", RunMembers)
    {
        Batch = new(1, 50),
        SoakShare = 2,
    };

    public static WorldKind OneDecree { get; } =
        new("one-decree", "Single-decree Paxos on its durable stores", RunOneDecree) { Batch = new(1, 40) };

    private static SeedResult RunLog(SeedRun run)
    {
        var options = RandomWorld.OptionsOf(run.Seed);
        var world = RandomWorld.Run(
            options with { Chaos = options.Chaos * run.Length }, world => run.Follow(world.Scheduler));
        var judges = world.Judges;
        return SeedResult.Of(world.Scheduler, world.Violations,
        [
            new("an operation is done", world.History.Count(Ending.Done), PerSeedMin: 50),
            new("the outcome of an operation is unknown", world.History.Count(Ending.Unknown)),
            new("a watcher gets an event", judges.Watches.Events, PerSeedMin: 100),
            new("the past is read", judges.Past.Answered, PerSeedMin: 5),
            new("a read or watch meets a compaction", judges.Watches.Compactions + judges.Past.Refused, PerSeedMin: 1),
            new("a lease expires", judges.Leases.Expired, PerSeedMin: 1),
            new("a snapshot is taken", CountOf(world, SnapshotNoticeKind.Taken), PerSeedMin: 0.125),
            new("a node starts from a snapshot", CountOf(world, SnapshotNoticeKind.Recovered), PerSeedMin: 0.125),
            new("a peer's snapshot is installed", CountOf(world, SnapshotNoticeKind.Installed), PerSeedMin: 0.125),
            new("a journal is trimmed", CountOf(world, SnapshotNoticeKind.JournalTrimmed), PerSeedMin: 0.125),
            new("a leader meets a higher ballot", CountOf(world, ReplicaEventKind.LeadershipLostToHigherBallot)),
            new("a leader loses its quorum", CountOf(world, ReplicaEventKind.LeadershipLostWithoutQuorum)),
            new("a leader transfers its leadership", CountOf(world, ReplicaEventKind.LeadershipTransferred)),
            new("a killed node is compared with what it had shown", judges.RestartsCompared),
            new("a wiped node is refused", world.IdentitiesRefused),
            new("a frame is held back", world.LateFrames.Delayed, PerSeedMin: 1),
            new("a frame arrives after its receiver's restart", world.LateFrames.AfterRestart, PerSeedMin: 1),
            new("a file rots", world.Machines.Count(static machine => machine.HasRotten)),
        ]);
    }

    private static SeedResult RunCatchUp(SeedRun run)
    {
        var (world, sources) = CatchUpWorld.Run(run.Seed, world => run.Follow(world.Scheduler));
        return SeedResult.Of(world.Scheduler, world.Violations,
        [
            new("only the asked peer freezes", sources?.FreezesOfOne ?? 0),
            new("all peers freeze", sources?.FreezesOfAll ?? 0),
        ]);
    }

    private static SeedResult RunMembers(SeedRun run)
    {
        var world = MembershipWorld.Run(run.Seed, world => run.Follow(world.Scheduler));
        var entries = world.Members?.Members ?? [];
        return SeedResult.Of(world.Scheduler, world.Violations,
        [
            new("a change ends a leadership", CountOf(world, ReplicaEventKind.LeadershipEndedWithConfiguration)),
            new("a founder is removed", world.Machines.Count(static machine => machine.IsFounder && !machine.IsMember)),
            new("a wiped member votes again", entries.Count(static entry => entry.IsVoter && entry.Incarnation > 1)),
            new("a peer's snapshot is installed", CountOf(world, SnapshotNoticeKind.Installed)),
            new("a second group follows", world.Guest?.Members is null ? 0 : 1),
        ]);
    }

    private static SeedResult RunOneDecree(SeedRun run)
    {
        var world = new DecreeWorld(run.Seed);
        run.Follow(world.Scheduler);
        world.Run();
        return SeedResult.Of(world.Scheduler, world.Verdicts.All,
        [
            new("a value is proposed again with another ballot", world.RepeatedProposals),
            new("a failed write stops a member", world.Members.Sum(static member => member.Stops)),
            new("a member refuses its damaged files", world.Members.Sum(static member => member.RefusedStarts)),
        ]);
    }

    private static int CountOf(World world, SnapshotNoticeKind kind) => world.Judges.Snapshots.GetValueOrDefault(kind);

    private static int CountOf(World world, ReplicaEventKind kind) => world.Judges.Events.GetValueOrDefault(kind);
}
