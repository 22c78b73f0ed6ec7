using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Snapshots;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Node.Limits;
using Synod.Node.Machines;
using Synod.Node.Stores.Logs;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Groups;

/// <summary>The directories of the logs beside the keys. Each has an identity of its own.</summary>
internal sealed class GroupKind : StoreKind
{
    private const string FolderName = "groups";
    private const string StateName = "state";

    /// <summary>The directory of a group while it is deleted. No group can have this name.</summary>
    private const string RemovedName = ".removed";

    public override IEnumerable<string> Entries => [StateName];

    public static string DirectoryOf(string root, StoreName group) => Path.Combine(root, FolderName, group.Text);

    /// <summary>Creates the directory for the files of the state machine.</summary>
    public static string CreateStateDirectory(Machine machine, IDataFiles group)
    {
        var state = Path.Combine(group.Path, StateName);
        machine.Files.CreateDirectory(state);
        return state;
    }

    /// <summary>Gives a group in a new directory its first snapshot.</summary>
    public static void Add(NewDirectory directory, StoreName group, Slot slot, NewDirectory.SnapshotSource source)
    {
        using var files = directory.Machine.Files.Lock(DirectoryOf(directory.Files.Path, group));
        var record = directory.NewRecord();
        directory.WriteSnapshot(files, record, group, slot, source);
        directory.Offline.Write(files, GroupOrder.FileName, [(byte)group.Number]);
        new NodeDirectory(directory.Machine, files).Save(record);
    }

    /// <summary>The name goes first. Otherwise a later group of that name would open what a crash has left.</summary>
    public static void Delete(IFileSystem files, string root, StoreName group)
    {
        var removed = Path.Combine(root, FolderName, RemovedName);
        files.Move(DirectoryOf(root, group), removed);
        files.SyncDirectory(Path.Combine(root, FolderName));
        files.DeleteDirectory(removed);
    }

    public override void FinishRemoval(IFileSystem files, string root)
    {
        if (Path.Combine(root, FolderName, RemovedName) is var removed && files.DirectoryExists(removed))
        {
            files.DeleteDirectory(removed);
        }
    }

    public override bool Includes(StoreName store) =>
        store is { HasLog: true, Number: > 0 and < SharedLinks.GroupsMax } && GroupOptions.IsName(store.Text);

    public override IEnumerable<StoreName> FindIn(IFileSystem files, string root) =>
        from directory in OwnDirectories(files, root)
        let number = files.ReadAll(Path.Combine(directory, GroupOrder.FileName))?.FirstOrDefault() ?? 0
        where number != 0
        select new StoreName(number, Path.GetFileName(directory), HasLog: true);

    public override string OwnDirectory(string root, StoreName store) => DirectoryOf(root, store);

    public override IEnumerable<string> OwnDirectories(IFileSystem files, string root) =>
        files.DirectoriesIn(Path.Combine(root, FolderName)).Where(static name => name != RemovedName)
            .Select(name => Path.Combine(root, FolderName, name));

    /// <summary>This needs no code of the state machine.</summary>
    public override void Restore(StoreName store, ArchiveReader archive, NewDirectory directory)
    {
        var label = LogPart.ReadLabel(archive, directory.SkippedRevisions);
        var slices = new RestoredSlices(LogPart.SlicesOf(archive), label.FormatVersion, directory);
        Add(directory, store, label.Slot, (options, write) => FirstSnapshot.Write(options, label, slices, write));
    }

    /// <summary>The numbers of a group are its slots, or they jump as far as the slots.</summary>
    public override void BeginEpoch(Epoch epoch, NodeSetup setup, NodeDirectory directory)
    {
        var machine = setup.Machine;
        foreach (var group in FindIn(machine.Files, directory.Files.Path))
        {
            using var files = machine.Files.Lock(DirectoryOf(directory.Files.Path, group));
            var restored = new RestoredSnapshot(new OfflineFiles(machine), files);
            var slot = restored.Header.Slot;
            var last = (long)slot.Number;
            if (setup.Stores.FirstOrDefault(plan => plan.Name == group) is GroupPlan { Options: var options }
                && options.SkipNumbers is not null)
            {
                var empty = options.Create(CreateStateDirectory(machine, files));
                last = empty is INumberedState ? ((INumberedState)restored.Read(empty)).NumberAt(slot) : last;
                (empty as IDisposable)?.Dispose();
            }
            restored.Move(new Slot(slot.Number + (ulong)Math.Max(1, epoch.SkipAfter(last))));
        }
    }

    /// <summary>A group keeps its numbers if the program lacks its code.</summary>
    public override async Task RecoverAsync(Recovery recovery, IReadOnlyList<(StorePlan Plan, IDataFiles Files)> code)
    {
        var machine = recovery.Offline.Machine;
        foreach (var (plan, files) in code)
        {
            var group = ((GroupPlan)plan).Options;
            var node = await LoneLog.RecoverAsync(
                recovery, plan.Name, new NodeDirectory(machine, files),
                (options, environment) => new StateMachineNode(
                    options, group.Create(CreateStateDirectory(machine, files)), new StateMachineService(),
                    environment),
                group.SkipNumbers);
            (node.State.Machine as IDisposable)?.Dispose();
        }
    }
}

internal sealed class GroupPlan(GroupOptions options) : StorePlan(options.StoreName)
{
    public GroupOptions Options => options;

    public override FileAllowance? Files => options.Files;

    public override bool IsRemoved => options.IsRemoved;

    public override async Task<IHostedStore> OpenAsync(StoreContext context, CancellationToken cancellation)
    {
        GroupOptions.Validate([options]);
        var (ledger, queues) = (context.Limits.Ledger, context.Limits.Queues.QueuesBytesMax);
        ledger.Reserve("groups", "queues", queues, queues);
        var quota = new MemoryBudget(ledger.MemoryBytes).QuotaBytesMost;
        options.UseMemory?.Invoke(ledger.ClaimData(options.Name, quota, quota));
        return new GroupSupervisor(await GroupHost.OpenAsync(options, context, cancellation), options, context);
    }
}
