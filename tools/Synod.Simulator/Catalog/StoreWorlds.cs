using Synod.Registers;
using Synod.Simulation.Blobs;
using Synod.Simulation.Clients;
using Synod.Simulation.Objects;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Transactions;

namespace Synod.Simulator.Catalog;

/// <summary>The worlds of the stores beside the keys, each without the rest of a node.</summary>
internal static class StoreWorlds
{
    public static WorldKind Registers { get; } =
        new("registers", "Registers under all faults, with changes of members", RunRegisters)
        {
            Batch = new(1, 100),
            SoakShare = 2,
        };

    public static WorldKind Transactions { get; } =
        new("transactions", "Transactions over several registers", RunTransactions)
        {
            Batch = new(1, 30),
            SoakShare = 2,
        };

    public static WorldKind Chunks { get; } =
        new("chunks", "Chunks, repair and collection of the object store", RunChunks)
        {
            Batch = new(1, 12),
            SoakShare = 2,
        };

    public static WorldKind Zodb { get; } = new("zodb", "An object database with clients of ZODB", RunZodb)
    {
        Batch = new(1, 50),
    };

    public static Situation[] PatchesIn(RegisterWorld world) =>
    [
        new("a value travels as a patch", Sum(world, static node => node.Counters.Patches), PerSeedMin: 1),
        new("a peer lacks the base of a patch", Sum(world, static node => node.Counters.BasesMissed), PerSeedMin: 1),
    ];

    private static SeedResult RunRegisters(SeedRun run)
    {
        var world = RandomRegisterWorld.Run(
            RandomRegisterWorld.OptionsOf(run.Seed, run.Length), world => run.Follow(world.Scheduler));
        return SeedResult.Of(world.Scheduler, world.Violations,
        [
            new("an operation is done", world.History.Count(Ending.Done), PerSeedMin: 50),
            new("the outcome of an operation is unknown", world.History.Count(Ending.Unknown)),
            new("a deleted register is removed", Sum(world, static node => node.Counters.Removed), PerSeedMin: 1),
            new("a watched register is removed without its node", world.WatchIsolation?.Removals ?? 0),
            new("a change is forwarded", Sum(world, static node => node.Counters.Forwarded), PerSeedMin: 1),
            new("a read writes its value back", Sum(world, static node => node.Counters.ReadsWrittenBack)),
            new("a node catches up on a register", Sum(world, static node => node.Counters.CaughtUp)),
            new("a key is counted in a node's own copy", world.Scanner?.Counted ?? 0, PerSeedMin: 5),
            new("a value is read from a node's own copy", world.Scanner?.ReadFromCopy ?? 0, PerSeedMin: 5),
            new("a frame is held back", world.LateFrames.Delayed, PerSeedMin: 1),
            new("a frame arrives after its receiver's restart", world.LateFrames.AfterRestart, PerSeedMin: 1),
            .. PatchesIn(world),
            new("the members change", world.Members.Changes, PerSeedMin: 0.25),
            new("a change of members rewrites a register", Sum(world, static node => node.Membership.Rewritten), 0.25),
        ]);
    }

    private static SeedResult RunTransactions(SeedRun run)
    {
        var world = TransactionWorld.Run(run.Seed, run.Length, prepare: world => run.Follow(world.Scheduler));
        var registers = world.Registers;
        var endings = world.History.Where(static operation => operation.Accesses.Length > 1)
            .CountBy(static operation => operation.Ending).ToDictionary();
        return SeedResult.Of(registers.Scheduler, world.Violations,
        [
            new("a transaction is done", endings.GetValueOrDefault(Ending.Done), PerSeedMin: 20),
            new("the outcome of a transaction is unknown", endings.GetValueOrDefault(Ending.Unknown), PerSeedMin: 0.25),
            new("a transaction is recovered", Sum(registers, static node => node.Counters.Recoveries), PerSeedMin: 1),
            new("a deleted register is removed", Sum(registers, static node => node.Counters.Removed), PerSeedMin: 1),
            .. PatchesIn(registers),
            new("the members change", registers.Members.Changes, PerSeedMin: 0.25),
        ]);
    }

    private static SeedResult RunChunks(SeedRun run)
    {
        var world = new BlobWorld(run.Seed);
        run.Follow(world.Registers.Scheduler);
        world.Run();
        return SeedResult.Of(world.Registers.Scheduler, world.Registers.Violations,
        [
            new("a put is committed", world.Clients.Sum(static client => client.Commits)),
            new("a request fails", world.Clients.Sum(static client => client.Failures)),
            new("a multipart upload is completed", world.Clients.Sum(static client => client.Completions)),
            new("a bucket is deleted", world.BucketClients.Sum(static client => client.Deletions)),
            new("the members change", world.Registers.Members.Changes),
        ]);
    }

    private static SeedResult RunZodb(SeedRun run)
    {
        var world = ObjectWorld.Run(run.Seed, run.Length, prepare: world => run.Follow(world.Scheduler));
        var votes = world.Votes;
        return SeedResult.Of(world.World.Scheduler, world.World.Violations,
        [
            new("a transaction is committed", world.Ledger.Count, PerSeedMin: 20),
            new("a vote has conflicts", world.Conflicts, PerSeedMin: 1),
            new("a node ends a transaction", world.Ended, PerSeedMin: 1),
            new("an object has two readers", votes.SharedReads),
            new("a writer waits for a reader", votes.WritersBehindReaders),
            new("a reader waits for a writer", votes.ReadersBehindWriters),
            new("a vote is refused because a read object has changed", votes.ReadConflicts),
            new("an undo is granted", votes.Undos),
        ]);
    }

    /// <summary>A counter of the nodes that run at the end. It has begun at their last start.</summary>
    private static long Sum(RegisterWorld world, Func<RegisterNode, long> counter) =>
        world.Machines.Sum(machine => machine.Process is { } process ? counter(process.Node) : 0);
}
