using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Snapshots;

namespace Synod.Storage.Values;

/// <summary>
/// Knows which files of values the snapshots name. A name counts from the beginning of its snapshot until the
/// directory no longer has that snapshot. Otherwise a start could need a deleted file.
/// </summary>
internal sealed class ValueRetention(IDisk disk)
{
    /// <summary>A journal has fewer decrees. A restore or a recovery has skipped such a distance.</summary>
    private const ulong JournalSlotsMax = 1 << 26;

    private readonly List<(Slot Slot, HashSet<uint> Files)> _snapshots = [];
    private HashSet<uint>? _unfinished;

    public bool IsEmpty => _snapshots.Count == 0;

    /// <summary>Notes a snapshot that exists.</summary>
    public void Add(Slot slot, IEnumerable<uint> files) => _snapshots.Add((slot, [.. files]));

    /// <summary>Notes a snapshot that is being written.</summary>
    public void Begin(Slot slot, IEnumerable<uint> files)
    {
        // Snapshots of one slot share an entry. Otherwise each attempt that a full disk refuses would leave one.
        if (!_snapshots.Exists(snapshot => snapshot.Slot == slot))
        {
            Add(slot, []);
        }

        _unfinished = _snapshots.Find(snapshot => snapshot.Slot == slot).Files;
        _unfinished.UnionWith(files);
    }

    /// <summary>The snapshot of <see cref="Begin"/> is complete, or was given up.</summary>
    public void End() => _unfinished = null;

    public bool IsNamed(uint file) => _snapshots.Exists(snapshot => snapshot.Files.Contains(file));

    /// <summary>The slots of the snapshots that name a file, or have replaced one that did.</summary>
    public IEnumerable<Slot> SlotsNaming(uint file) =>
        _snapshots.Where(snapshot => snapshot.Files.Contains(file)).Select(static snapshot => snapshot.Slot);

    /// <summary>
    /// Whether the journal probably follows a state that does not need a file. It begins after the older snapshot, or
    /// at the empty state before there are two.
    /// </summary>
    public bool MayStartWithout(uint file)
    {
        var slots = disk.List().Select(static name => SnapshotName.TryParse(name, out var slot) ? slot : Slot.Zero)
            .Where(static slot => slot != Slot.Zero).ToList();
        var newest = slots.DefaultIfEmpty().Max();
        return (slots.Count < 2 ? slots.Append(Slot.Zero) : slots).Any(start =>
            newest.Number - start.Number < JournalSlotsMax
            && !_snapshots.Exists(snapshot => snapshot.Slot == start && snapshot.Files.Contains(file)));
    }

    /// <summary>Forgets the snapshots that do not exist.</summary>
    /// <exception cref="IOException">The directory cannot be listed.</exception>
    public void Update()
    {
        var names = disk.List();
        _snapshots.RemoveAll(
            snapshot => snapshot.Files != _unfinished && !names.Contains(SnapshotName.Of(snapshot.Slot)));
    }
}
