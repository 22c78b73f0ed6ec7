using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Snapshots;
using Synod.Hosting.Backup;
using Synod.KeyValue;
using Synod.KeyValue.Archives;
using Synod.KeyValue.Values;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Stores.Logs;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Values;

namespace Synod.Node.Stores.Keys;

/// <summary>The files of the keys, which lie in the data directory itself.</summary>
internal sealed class KeysKind : StoreKind
{
    /// <summary>Gives a new directory the state of a saved snapshot.</summary>
    public static void Add(NewDirectory directory, RestorableState state, ValueFiles? values = null)
    {
        state.ReadValues(values ?? ValuesOf(directory), LimitsOf(directory));
        if (state.IsBehindGate)
        {
            directory.RequireFormat(DirectoryText.GateFormat);
        }
        directory.WriteSnapshot(
            directory.Files, directory.Record, StoreName.Keys, state.Slot,
            (options, write) => state.Restore(options, directory.SkippedRevisions, write));
    }

    public override bool Includes(StoreName store) => store == StoreName.Keys;

    /// <summary>Builds the keys as a node does, because their revisions and leases must be prepared.</summary>
    public override void Restore(StoreName store, ArchiveReader archive, NewDirectory directory)
    {
        var (label, values) = (LogPart.ReadLabel(archive, directory.SkippedRevisions), ValuesOf(directory));
        IStateMachine empty = OrderedStore.WithFiles(LimitsOf(directory), values);
        var builder = empty.BuildFromSnapshot(label.FormatVersion)
            ?? throw new BackupException("the keys in the backup need a newer version of Synod");
        var keys = LogPart.Build(archive, builder) as OrderedStore;
        archive.Require(keys?.EffectSum == label.EffectSum);
        var slot = new Slot(label.Slot.Number + (directory.ContentId % LogPart.SlotsOfIdMax));
        Add(directory, new RestorableState(slot, keys!), values);
    }

    /// <summary>The slot depends on the epoch, so that founders with different ones refuse each other.</summary>
    public override void BeginEpoch(Epoch epoch, NodeSetup setup, NodeDirectory directory)
    {
        var (offline, disk) = (new OfflineFiles(setup.Machine), directory.Files.OpenDisk());
        var values = new ValueFiles(disk, Timeout.InfiniteTimeSpan);
        LocalSnapshot.Survey(disk, values);
        var restored = new RestoredSnapshot(offline, directory.Files);

        // Each value stays where the restore has put it.
        var limits = offline.Limits.Values with { ValueBytesMin = int.MaxValue };
        var keys = (OrderedStore)restored.Read(OrderedStore.WithFiles(limits, values));
        if (epoch.Floor < keys.CurrentRevision)
        {
            setup.Log.EpochIsBehind(keys.CurrentRevision, Epoch.SkippedWithoutClock);
        }
        keys.SkipRevisions(epoch.SkipAfter(keys.CurrentRevision));
        foreach (var name in disk.List())
        {
            disk.Close(name); // Windows can neither replace nor delete an open file.
        }
        restored.Write(new Slot(restored.Header.Slot.Number + 1 + ((ulong)epoch.Floor % LogPart.SlotsOfIdMax)), keys);
    }

    public override async Task RecoverAsync(Recovery recovery, IReadOnlyList<(StorePlan Plan, IDataFiles Files)> code)
    {
        var node = await LoneLog.RecoverAsync(
            recovery, StoreName.Keys, recovery.Directory,
            static (options, environment) => new KeyValueNode(options, environment).Node,
            static (state, revisions) => ((OrderedStore)state).SkipRevisions(revisions));
        recovery.Revision = node.State.Store.CurrentRevision;
    }

    private static ValueFiles ValuesOf(NewDirectory directory) =>
        new(directory.Files.OpenDisk(), Timeout.InfiniteTimeSpan);

    private static ValueOptions LimitsOf(NewDirectory directory) =>
        directory.Machine.Tune(directory.Offline.Limits.Values);
}
