using Synod.Engine.Lifecycle;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Registers;
using Synod.Simulation.Disk;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Files;
using Synod.Storage.Disks;
using Synod.Storage.Format;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>
/// Errors of disks and actors. The service manager restarts a node that stops. Only unreadable or lost files are a
/// reason for a refill.
/// </summary>
internal sealed class Breakdowns(NodeWorld world, OperatorTools tools, Chance chance)
{
    private const int InputOutputError = 5;
    private const int TooManyOpenFiles = 24;

    /// <summary>The service manager waits at least a second before it ends a node with a stopped store.</summary>
    private static readonly TimeSpan ShowsWithin = TimeSpan.FromMilliseconds(900);

    private static readonly DiskFault[] Faults = [DiskFault.WriteFails, DiskFault.ShortWrite, DiskFault.SyncFails];

    public static IReadOnlyList<string> Actors { get; } =
    [
        "core", "journal", "relay", "chunks", "chunk-files", RegisterKind.Place.Name, BlobKind.Metadata.Name,
        $"{RegisterKind.Place.Name}-journal", $"{BlobKind.Metadata.Name}-journal",
    ];

    public IReadOnlyList<Func<NodeMachine, Task>> All =>
    [
        FailOneWriteAsync, FailSyncsEverywhereAsync, FailManyWritesAsync, FailReadsAsync, ExhaustDescriptorsAsync,
        FailActorAsync, LoseJournalFileAsync,
    ];

    private StoreName AnyStore => chance.Pick([StoreName.Keys, .. world.Stores]);

    /// <summary>Lets an actor throw. The node must not stay ready without it.</summary>
    /// <returns>False if the actor has had no work.</returns>
    public async Task<bool> TryFailAsync(NodeMachine member, string actor)
    {
        await tools.CalmAsync();
        (var process, member.FailingActor) = (member.Process!, actor);
        if (!await world.Routines.UntilAsync(TimeSpan.FromSeconds(10), () => member.FailingActor is null))
        {
            member.FailingActor = null;
            return false;
        }
        await ExpectStopAsync(process, actor, () => process.State.Phase is NodePhase.Degraded or NodePhase.Stopped);
        return true;
    }

    /// <summary>A failed write of the keys stops the node. One of another store stops only that store.</summary>
    private async Task FailOneWriteAsync(NodeMachine member)
    {
        await tools.CalmAsync();
        var (store, process) = (AnyStore, member.Process!);
        var medium = member.Disk[store];
        Arm(medium, chance.Pick(Faults));
        await tools.UntilAsync(() => $"{member} does not write {store}", () => medium.WriteFaultOf is null);
        await ExpectStopAsync(process, $"a write of {store}", () => store == StoreName.Keys
            ? process.State.Phase == NodePhase.Stopped
            : process.State is { Phase: NodePhase.Degraded } state
                && state.Stores.All(each => (each.Condition == StoreCondition.Ready) == (each.Store != store)));
    }

    /// <summary>
    /// The records of a failed sync read back after a restart, although they are not on the medium. If the members rely
    /// on them, the power failure shows it.
    /// </summary>
    private async Task FailSyncsEverywhereAsync(NodeMachine first)
    {
        await tools.CalmAsync();
        var store = AnyStore;
        tools.Members.ForEach(member => Arm(member.Disk[store], DiskFault.SyncFails));
        var failing = first.Process!;
        await world.Routines.UntilAsync(TimeSpan.FromSeconds(5), () => failing.Ended.IsCompleted);
        tools.Members.ForEach(member => member.Disk[store].WriteFaultOf = null);
        await tools.ReadyAsync(tools.Members);
        await tools.ProgressAsync();
        tools.Members.ForEach(static member => member.Crash(losesPower: true, TimeSpan.FromMilliseconds(100)));
    }

    private async Task FailManyWritesAsync(NodeMachine member)
    {
        var rarity = chance.Pick([2, 8, 32]);
        member.FailsChunkWrites = true;
        await DuringAsync(
            member, medium => medium.WriteFaultOf = _ => chance.OneIn(rarity) ? chance.Pick(Faults) : DiskFault.None);
        member.FailsChunkWrites = false;
    }

    private Task FailReadsAsync(NodeMachine member)
    {
        var rarity = chance.Pick([1, 4, 16]);
        member.Disk.IsSuspect = true;
        return DuringAsync(member, medium => medium.ReadErrorOf = _ =>
            chance.OneIn(rarity) ? new IOException($"{SimulatedDisk.FaultText}: EIO", InputOutputError) : null);
    }

    /// <summary>No file is damaged, so the node must move none aside. Windows has no such error.</summary>
    private Task ExhaustDescriptorsAsync(NodeMachine member)
    {
        var rarity = chance.Pick([1, 4, 16]);
        return OperatingSystem.IsWindows() ? FailReadsAsync(member) : DuringAsync(member, medium =>
            medium.ReadErrorOf = _ =>
                chance.OneIn(rarity) ? new IOException($"{SimulatedDisk.FaultText}: EMFILE", TooManyOpenFiles) : null);
    }

    private async Task FailActorAsync(NodeMachine member) => await TryFailAsync(member, chance.Pick(Actors));

    /// <summary>A file of a journal is deleted, cut or overwritten while the node is off.</summary>
    private async Task LoseJournalFileAsync(NodeMachine member)
    {
        await tools.CalmAsync();
        await member.TerminateAsync();
        var (store, kind) = (AnyStore, chance.Below(3));
        var medium = member.Disk[store];
        var used = medium.Names
            .Where(name => SegmentName.TryParse(name, out _) && medium.Snapshot(name)[0] != 0).ToList();
        var file = chance.Pick([SegmentName.MarkFile, used[0], used[^1]]);
        var length = Array.FindLastIndex(medium.Snapshot(file), static each => each != 0);
        if (kind == 0)
        {
            medium.Lose(file);
        }
        else if (kind == 1)
        {
            medium.Cut(file, chance.Below(length));
        }
        for (var at = chance.Below(length); kind == 2 && at < length; at += 61)
        {
            medium.Rot(file, at, bits: 0xFF);
        }
        member.Say($"has damage {kind} in {file} of {store}");
        member.Disk.IsSuspect = true;
        tools.Start(member);
    }

    private static void Arm(SimulatedMedium medium, DiskFault fault) => medium.WriteFaultOf = request =>
    {
        if (request.Operation != DiskOperation.WriteAndSync)
        {
            return DiskFault.None;
        }
        medium.WriteFaultOf = null;
        return fault;
    };

    /// <summary>The directories of a member fail while it runs, and then while it starts.</summary>
    private async Task DuringAsync(NodeMachine member, Action<SimulatedMedium> spoil)
    {
        var media = member.Disk.Find(NodeDisk.DataDirectory)!.Tree.Select(static each => each.Medium).ToList();
        media.ForEach(spoil);
        await world.Routines.DelayAsync(chance.Between(2000, 5000));
        member.Crash(losesPower: chance.OneIn(2), TimeSpan.FromMilliseconds(100));
        await world.Routines.DelayAsync(chance.Between(500, 3000));
        media.ForEach(static medium => (medium.WriteFaultOf, medium.ReadErrorOf) = (null, null));
        member.Crash(losesPower: chance.OneIn(2), TimeSpan.FromMilliseconds(100));
    }

    private async Task ExpectStopAsync(NodeProcess process, string failed, Func<bool> isShown)
    {
        if (!await world.Routines.UntilAsync(ShowsWithin, isShown))
        {
            world.Verdicts.Add("stopped", $"{process.Machine} hides the failure of {failed}: {world.Describe()}");
        }
        await tools.UntilAsync(() => $"{process.Machine} logs no stop", () => process.Ended.IsCompleted);
    }
}
