using Synod.Blobs.Chunks;
using Synod.Engine.Lifecycle;
using Synod.Simulation.Disk;
using Synod.Simulation.Time;
using Synod.Storage.Identity;

namespace Synod.Simulation.WholeNodes;

/// <summary>The data directory of a node, with a directory for each store.</summary>
internal sealed class NodeDisk(Chance chance)
{
    private readonly SortedList<uint, SimulatedMedium> _stores = [];
    private readonly SortedList<uint, SimulatedUnsyncedFile> _progress = [];

    /// <summary>The stores beside the keys that have run in this directory.</summary>
    public HashSet<StoreName> Begun { get; private init; } = [];

    public Dictionary<ChunkId, ReadOnlyMemory<byte>> Chunks { get; private init; } = [];

    /// <summary>
    /// The operator has given a node with this directory a reason to stop, or to move its files aside.
    /// </summary>
    public bool IsSuspect { get; set; }

    /// <summary>Whether the free space is below the reserve, so that the disk takes no further chunk.</summary>
    public bool RefusesChunks { get; set; }

    public SimulatedMedium this[StoreName store]
    {
        get
        {
            _stores.TryAdd(store.Number, new SimulatedMedium(chance.Next));
            return _stores[store.Number];
        }
    }

    /// <summary>The identity file of a log. As on a real disk, a save is durable when its call returns.</summary>
    public DataDirectory IdentityOf(StoreName log) => new(this[log].Open());

    public void Save(StoreName log, DirectoryRecord record) => IdentityOf(log).Save(record, static () => { });

    public SimulatedUnsyncedFile ProgressOf(StoreName store)
    {
        _progress.TryAdd(store.Number, new SimulatedUnsyncedFile());
        return _progress[store.Number];
    }

    /// <summary>The registers of both stores go with the keys, because they share their identity.</summary>
    public void MoveAside(StoreName log)
    {
        _stores.Remove(log.Number);
        foreach (var store in log == StoreName.Keys ? [StoreName.Registers, StoreName.Objects] : (StoreName[])[])
        {
            _stores.Remove(store.Number);
            _progress.Remove(store.Number);
            Begun.Remove(store);
        }
    }

    public void KillProcess()
    {
        foreach (var medium in _stores.Values)
        {
            medium.KillProcess();
        }
    }

    public void LosePower()
    {
        foreach (var medium in _stores.Values)
        {
            medium.LosePower();
        }
        foreach (var file in _progress.Values)
        {
            file.LosePower();
        }
    }

    /// <summary>Replaces the directory of one store beside the keys by that of a copy.</summary>
    public void PutBack(StoreName store, NodeDisk copy) =>
        (_stores[store.Number], _progress[store.Number], IsSuspect) = (copy[store], copy.ProgressOf(store), true);

    /// <summary>A snapshot of the disk. If a node runs, the snapshot is what a power failure would leave.</summary>
    public NodeDisk Copy()
    {
        var copy = new NodeDisk(chance) { Begun = [.. Begun], Chunks = new(Chunks), IsSuspect = true };
        foreach (var (number, medium) in _stores)
        {
            copy._stores[number] = medium.Clone();
        }
        foreach (var (number, file) in _progress)
        {
            copy._progress[number] = file.Clone();
        }
        copy.LosePower();
        return copy;
    }
}
