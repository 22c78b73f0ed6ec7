using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Snapshots;

namespace Synod.Node.Directories;

/// <summary>The data directory of a node: locked, and checked to belong to this member of this cluster.</summary>
internal sealed class NodeDirectory
{
    private readonly Machine _machine;

    /// <summary>Reads the identity, for a tool that has no settings to compare with it.</summary>
    public NodeDirectory(Machine machine, IDataFiles files)
    {
        (_machine, Files) = (machine, files);
        Identity = new DataDirectory(files.OpenDisk());
    }

    /// <summary>The files in the directory.</summary>
    public IDataFiles Files { get; }

    /// <summary>The identity file, which the node updates.</summary>
    public DataDirectory Identity { get; }

    /// <summary>The content of the identity file.</summary>
    public DirectoryRecord Record => Identity.Record!;

    /// <summary>Whether the directory has the snapshot of a restore, and no node has started with it yet.</summary>
    public bool IsRestored =>
        !Record.JournalBegun && Files.OpenDisk().List().Any(static name => SnapshotName.TryParse(name, out _));

    /// <summary>Opens a data directory. An empty one gets the expected record.</summary>
    /// <exception cref="NodeStartException">
    /// The directory has the data of an etcd.
    /// </exception>
    /// <exception cref="DirectoryRefusedException">
    /// The directory is damaged or was replaced, or belongs to another member or cluster.
    /// </exception>
    public static NodeDirectory Open(Machine machine, IDataFiles files, DirectoryRecord expected)
    {
        var directory = new NodeDirectory(machine, files);
        if (directory.Identity.Record is null)
        {
            RefuseEtcdData(machine, files);
            directory.Save(expected);
        }
        try
        {
            directory.Identity.Expect(expected.ClusterId, expected.Node, expected.Name);
        }
        catch (DirectoryRefusedException e) when (directory.Record.Name != expected.Name)
        {
            // The id of a cluster depends on the names, so the first message would hide the cause.
            throw new DirectoryRefusedException(
                $"{e.Message} {files.Path} has the data of the name {directory.Record.Name}, not of {expected.Name}.");
        }
        if (JoinRules.IsReplaced(directory.Record))
        {
            // No member accepts these files any more. The repair moves them aside, in any group.
            throw new DirectoryRefusedException($"The cluster has replaced {files.Path}.") { IsDamage = true };
        }
        directory.Identity.Repair(machine.Pause);
        return directory;
    }

    /// <summary>Opens a directory within this one.</summary>
    /// <exception cref="DirectoryRefusedException">The directory is in use or not usable.</exception>
    public IDataFiles OpenBelow(string name) => _machine.Files.Lock(Path.Combine(Files.Path, name));

    /// <summary>
    /// Records that the journal exists. From then on a missing journal is a loss of data. The node answers no request
    /// before this is durable.
    /// </summary>
    public void JournalHasBegun()
    {
        if (!Record.JournalBegun)
        {
            Save(Record with { JournalBegun = true });
        }
    }

    /// <exception cref="NodeStartException">The directory has the data of an etcd.</exception>
    public static void RefuseEtcdData(Machine machine, IDataFiles files)
    {
        if (machine.Files.DirectoryExists(Path.Combine(files.Path, "member")))
        {
            throw new NodeStartException(
                $"{files.Path} has the data of an etcd, which Synod does not read: move it away, then restore a snapshot "
                + "of that etcd with synod snapshot restore, or start with an empty directory");
        }
    }

    /// <summary>
    /// Whether a directory without an identity has other files of a member. Its cluster can still exist, so it must not
    /// found one.
    /// </summary>
    public static bool HasRemains(IFileSystem files, string path) => !files.IsInMemory
        && (DamagedFiles.AreIn(files, path) || StoreKinds.All.Any(kind => kind.HasLastingContent(files, path))
            || StoreKinds.OwnDirectories(files, path).Exists(own => DamagedFiles.AreIn(files, own)));

    /// <summary>The record of an empty directory, with a new identity.</summary>
    public static DirectoryRecord NewRecord(Machine machine, ulong clusterId, NodeId self, string name) =>
        DirectoryRecord.Fresh(NewIdentity(machine), clusterId, self, name);

    /// <summary>The record with which a founder begins.</summary>
    public static DirectoryRecord NewRecord(Machine machine, NodeSettings founder) => NewRecord(
        machine, founder.ClusterId, founder.Founders.Single(member => member.Name == founder.Name).Id, founder.Name);

    public static DataIdentity NewIdentity(Machine machine) =>
        new(new UInt128(machine.NextRandom(), machine.NextRandom()));

    // The disk replaces a file before its method returns, so the save never has to wait.
    public void Save(DirectoryRecord record) => Identity.Save(record, _machine.Pause);
}
