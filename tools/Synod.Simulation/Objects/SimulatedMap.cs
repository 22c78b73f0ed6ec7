using Synod.Objects.Storage;
using Synod.Simulation.Time;

namespace Synod.Simulation.Objects;

/// <summary>The database on the disk of a machine: all states that a crash at this moment can leave.</summary>
internal sealed class MapDisk
{
    public List<MemoryMap> States { get; set; } = [new()];
}

/// <summary>
/// A map on a simulated disk. A crash leaves the changes up to any call of <see cref="Write"/> since the last flush.
/// </summary>
internal sealed class SimulatedMap : IOrderedMap
{
    private readonly MapDisk _disk;
    private readonly MemoryMap _entries;
    private readonly List<MemoryMap> _states;

    private SimulatedMap(MapDisk disk, MemoryMap entries) =>
        (_disk, _entries, _states) = (disk, entries, [entries.Copy()]);

    public bool IsPersistent => true;

    /// <summary>Opens the database after a crash.</summary>
    public static SimulatedMap Open(MapDisk disk, Chance chance)
    {
        var map = new SimulatedMap(disk, chance.Pick(disk.States).Copy());
        disk.States = map._states;
        return map;
    }

    public void Write(MapChanges changes)
    {
        _entries.Write(changes);
        _states.Add(_entries.Copy());
    }

    public void Flush() => _states.RemoveRange(0, _states.Count - 1);

    public IOrderedMap CreateEmpty() => new SimulatedMap(_disk, new MemoryMap());

    public void Replace()
    {
        Flush();
        _disk.States = _states;
    }

    public IMapReader Freeze() => _entries.Freeze();

    public IMapReader Share() => _entries.Share();

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => _entries.TryGet(key, out value);

    public bool TryFindFirst(ReadOnlySpan<byte> from, out MapEntry entry) => _entries.TryFindFirst(from, out entry);

    public bool TryFindFirstKey(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> key) =>
        _entries.TryFindFirstKey(from, out key);

    public bool TryFindLast(ReadOnlySpan<byte> upTo, out MapEntry entry) => _entries.TryFindLast(upTo, out entry);

    public void Dispose()
    {
    }
}
