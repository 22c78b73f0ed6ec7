using Synod.Engine.Lifecycle;
using Synod.Node.Stores;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Registers;
using Synod.Simulation.Disk;
using Synod.Simulation.Time;
using Synod.Storage.Identity;

namespace Synod.Simulation.WholeNodes.Files;

/// <summary>The file system of a machine. It outlives the processes, which reach it through their own view.</summary>
internal sealed class NodeDisk(Chance chance)
{
    public static readonly string DataDirectory = Path.Combine("data", "node");
    public static readonly string ChunksDirectory = Path.Combine(DataDirectory, BlobKind.ChunksName);

    private const long CapacityDefault = 16L << 30;

    /// <summary>The changes of names that a power failure can still undo, the oldest first.</summary>
    private readonly List<(SimulatedDirectory In, Action Undo)> _unsynced = [];

    /// <summary>
    /// The operator has given a node with this directory a reason to stop, or to move its files aside.
    /// </summary>
    public bool IsSuspect { get; set; }

    /// <summary>Other programs take the rest of a larger disk.</summary>
    public long CapacityBytes { get; private set; } = CapacityDefault;

    /// <summary>Whether other programs have taken space.</summary>
    public bool IsCrowded => CapacityBytes != CapacityDefault;

    public long UsedBytes => Root.Bytes;

    public long ReadBytes { get; set; }

    /// <summary>The bytes that processes have written, without the zeros of a new file.</summary>
    public long WrittenBytes { get; set; }

    private SimulatedDirectory Root { get; init; } = new(new SimulatedMedium(chance.Next));

    /// <summary>The journal and the snapshots of a store that has run.</summary>
    public SimulatedMedium this[StoreName store] => Find(PathOf(store))!.Medium;

    /// <summary>The directory of the chunks; null if there is none.</summary>
    public SimulatedDirectory? Chunks => Find(ChunksDirectory);

    public DirectoryRecord? Record => new DataDirectory(this[StoreName.Keys].Open()).Record;

    public bool Has(StoreName store) => Find(PathOf(store)) is not null;

    /// <summary>Other programs take all but so many bytes; with null they give them back.</summary>
    public void LeaveFree(long? bytes) => CapacityBytes = UsedBytes + bytes ?? CapacityDefault;

    public bool HasRoomFor(long bytes) => !IsCrowded || UsedBytes + bytes <= CapacityBytes;

    /// <summary>Returns null if the directory is missing.</summary>
    public SimulatedDirectory? Find(string path)
    {
        var directory = Root;
        foreach (var name in path.Split(Path.DirectorySeparatorChar, StringSplitOptions.RemoveEmptyEntries))
        {
            directory = directory?[name] as SimulatedDirectory;
        }
        return directory;
    }

    public SimulatedDirectory NewDirectory() => new(new SimulatedMedium(chance.Next));

    /// <summary>Changes entries in one step, which is durable after a sync of the first one's directory.</summary>
    public void Change(params (SimulatedDirectory In, string Name, object? Entry)[] changes)
    {
        var before = Array.ConvertAll(changes, static change => change with { Entry = change.In[change.Name] });
        Put(changes);
        _unsynced.Add((changes[0].In, () => Put(before)));

        static void Put((SimulatedDirectory In, string Name, object? Entry)[] entries) =>
            Array.ForEach(entries, static each => each.In[each.Name] = each.Entry);
    }

    public void Sync(SimulatedDirectory directory) => _unsynced.RemoveAll(change => change.In == directory);

    /// <summary>A power failure also undoes, in each directory, the last changes that were not synced.</summary>
    public void EndProcess(bool losesPower)
    {
        Root.EndProcess(losesPower);
        if (losesPower)
        {
            var lost = _unsynced.GroupBy(static change => change.In)
                .SelectMany(changes => changes.TakeLast(chance.Between(0, changes.Count())));
            foreach (var (_, undo) in _unsynced.Intersect(lost).Reverse())
            {
                undo();
            }
            _unsynced.Clear();
        }
    }

    /// <summary>Replaces the directory of one store beside the keys by that of another disk, or by none.</summary>
    public void PutBack(StoreName store, NodeDisk copy)
    {
        var path = PathOf(store);
        Find(Path.GetDirectoryName(path)!)![Path.GetFileName(path)] = copy.Find(path);
        IsSuspect = true;
    }

    /// <summary>Deletes all of the data directory but the chunks.</summary>
    public void KeepOnlyChunks()
    {
        var directory = Find(DataDirectory)!;
        foreach (var name in directory.FileNames.Concat(directory.DirectoryNames).Except(
            [BlobKind.ChunksName]).ToList())
        {
            directory[name] = null;
        }
    }

    /// <summary>A snapshot of the disk. If a node runs, the snapshot is what a power failure would leave.</summary>
    public NodeDisk Copy()
    {
        var copy = new NodeDisk(chance) { Root = Root.Clone(), IsSuspect = true };
        copy.EndProcess(losesPower: true);
        return copy;
    }

    /// <summary>Like <see cref="Copy"/>, as <c>cp</c> or <c>tar</c> makes it.</summary>
    public NodeDisk CopyFiles()
    {
        var copy = Copy();
        foreach (var directory in copy.Root.Tree)
        {
            directory.Birth = (long)chance.Next();
        }
        return copy;
    }

    public static string PathOf(StoreName store) =>
        store == StoreName.Registers ? Path.Combine(DataDirectory, RegisterKind.Place.Name)
        : store == StoreName.Objects ? Path.Combine(DataDirectory, BlobKind.Metadata.Name)
        : StoreKinds.Of(store)!.OwnDirectory(DataDirectory, store) ?? DataDirectory;
}
