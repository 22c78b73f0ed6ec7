using Synod.Simulation.Clients;
using Synod.Simulator.Applications;
using Synod.Simulator.Fairness;
using Synod.Simulator.Locks;
using Synod.Simulator.Redis;
using Synod.Simulator.Removals;
using Synod.Simulator.Slices;
using Synod.Simulator.Tree;
using Synod.ZooKeeper;

namespace Synod.Simulator.Catalog;

/// <summary>The worlds that run the code of a client protocol, without its sockets.</summary>
internal static class ApiWorlds
{
    public static WorldKind Slices { get; } = new("slices", "Calls of etcd's API that read in slices", RunSlices)
    {
        Batch = new(1, 10),
    };

    public static WorldKind Removals { get; } =
        new("removals", "Very many keys are removed while the leader dies", RunRemovals) { Batch = new(9, 8) };

    public static WorldKind Tree { get; } = new("tree", "Sessions and watches of ZooKeeper clients", RunTree)
    {
        Batch = new(4, 6),
    };

    public static WorldKind Redis { get; } = new("redis", "Transactions, scripts and pipelines of Redis", RunRedis)
    {
        Batch = new(1, 30),
    };

    public static WorldKind Applications { get; } =
        new("applications", "Values, updates and locks of IRegisters", RunApplications) { Batch = new(1, 30) };

    public static WorldKind Fairness { get; } =
        new("fairness", "Near and distant members compete for a register", RunFairness) { Batch = new(1, 36) };

    public static WorldKind Locks { get; } = new("locks", "Locks, elections and leases of etcd's API", RunLocks)
    {
        Batch = new(1, 40),
    };

    private static SeedResult RunRemovals(SeedRun run)
    {
        var world = new RemovalWorld(run.Seed);
        run.Follow(world.World.Scheduler);
        var violations = world.Run();
        return SeedResult.Of(world.World.Scheduler, violations,
        [
            new("a range is removed", world.Removals.Count(static each => each.Lease == 0)),
            new("a lease is revoked", world.Removals.Count(static each => each.Lease != 0)),
            new("a read overlaps a removal", world.Removals.Sum(static each => each.OverlappingReads)),
            new("the leader dies before the answer", world.DeathsBeforeAnswer),
            new("the leader dies after the answer", world.DeathsAfterAnswer),
        ]);
    }

    private static SeedResult RunSlices(SeedRun run)
    {
        var world = new SliceWorld(run.Seed);
        run.Follow(world.World.Scheduler);
        var violations = world.Run();
        var all = world.Interruptions;
        return SeedResult.Of(world.World.Scheduler, violations,
        [
            new("a call is answered", world.Answers),
            .. Enum.GetValues<CallKind>().Select(call => new Situation(
                $"a write interrupts a call: {call}", all.Count(each => each == (call, Interruption.Write)))),
            .. Enum.GetValues<Interruption>().Select(by => new Situation(
                $"a call is interrupted: {by}", all.Count(each => each.By == by))),
        ]);
    }

    private static SeedResult RunTree(SeedRun run)
    {
        var world = new TreeWorld(run.Seed, isSlow: run.Seed % 7 > 3);
        world.Deadlines = run.Seed % 7 is 1 or 2 ? new DeadlineClients(world, world.Chance.Fork()) : null;
        run.Follow(world.World.Scheduler);
        var violations = world.Run();
        return SeedResult.Of(world.World.Scheduler, violations,
        [
            new("a request is answered", world.Replies),
            new("a session expires", world.Expiries),
            new("a request is answered while a command pauses", world.RepliesInPauses),
            new(
                "a write falls between two slices of a list",
                world.Lists.Interruptions.Count(static by => by == ListInterruption.Write)),
            new("a ping meets the verdict that its session is silent", PingsDuring(Verdict.Silent)),
            new("a ping meets the expiry of its session", PingsDuring(Verdict.Expired)),
            new("a ping meets an expiry without an earlier verdict", world.Deadlines?.PingsDuringSuddenExpiry ?? 0),
        ]);

        int PingsDuring(Verdict verdict) => world.Deadlines?.Pinged.Count(each => each == verdict) ?? 0;
    }

    private static SeedResult RunRedis(SeedRun run)
    {
        var world = new RedisWorld(run.Seed, run.Length);
        run.Follow(world.Registers.Scheduler);
        world.Run();
        return SeedResult.Of(world.Registers.Scheduler, world.Registers.Violations,
        [
            .. Enum.GetValues<RedisForm>().Select(form => new Situation(
                $"an operation is done: {form}",
                world.History.Count(each => each.Form == form && each.Record.Ending == Ending.Done), PerSeedMin: 3)),
            .. StoreWorlds.PatchesIn(world.Registers),
            Count("an EXEC after a WATCH is done", RedisSituation.WatchCommitted),
            new("an EXEC finds a conflict", world.History.Count(static each => each.HasConflict)),
            Count("an EXEC follows a failed WATCH", RedisSituation.WatchRefused),
            Count("a WATCH of a missing key outlasts its next tombstone", RedisSituation.WatchOutlastsTombstone),
            Count("a command without a known outcome takes effect", RedisSituation.UnknownDone),
            Count("an EXEC without a known outcome takes effect", RedisSituation.UnknownExecDone),
            Count("only a part of a pipeline is done", RedisSituation.PipelinePartlyDone),
        ]);

        Situation Count(string name, RedisSituation which) => new(name, world.Reached.Count(each => each == which));
    }

    private static SeedResult RunApplications(SeedRun run)
    {
        var world = new ApplicationWorld(run.Seed, run.Length);
        run.Follow(world.Registers.Scheduler);
        var violations = world.Run();
        return SeedResult.Of(
            world.Registers.Scheduler, violations,
            [.. ApplicationWorld.Situations.Select(name => new Situation(name, world.Reached[name]))]);
    }

    private static SeedResult RunFairness(SeedRun run)
    {
        var world = new FairnessWorld(run.Seed);
        run.Follow(world.Registers.Scheduler);
        var violations = world.Run();
        var result = SeedResult.Of(world.Registers.Scheduler, violations,
        [
            .. Enum.GetValues<Contest>().Select(contest => new Situation(
                $"a request is done: {contest}", world.Contest == contest ? world.Judge.Done : 0)),
            new("a holder keeps its lock", world.Judge.Renewals),
            new("a member freezes", world.Frozen is null ? 0 : 1),
        ]);
        return result with { Plan = world.Plan };
    }

    private static SeedResult RunLocks(SeedRun run)
    {
        var world = new LockWorld(run.Seed, run.Length);
        run.Follow(world.World.Scheduler);
        world.Run();
        return SeedResult.Of(world.World.Scheduler, world.World.Violations,
        [
            new("a client gets the lock", world.Holds.Count, PerSeedMin: 10),
            Count("a retry with the same lease gets the lock", LockSituation.RetryGetsLock),
            Count("a call is cancelled while its retry holds the lock", LockSituation.CancelledUnderRetry),
            Count("a call is cancelled while etcd's mutex holds its key", LockSituation.CancelledUnderMutex),
            Count("the lease of a holder expires", LockSituation.HolderExpired),
            Count("a renewal meets a checkpoint of its lease", LockSituation.RenewalDuringCheckpoint),
            Count("a renewal meets the expiry of its lease", LockSituation.RenewalDuringExpiry),
            Count("a renewal meets an expiry without a checkpoint", LockSituation.RenewalDuringSuddenExpiry),
        ]);

        Situation Count(string name, LockSituation which) => new(name, world.Reached.Count(each => each == which));
    }
}
