using Synod.Paxos;

namespace Synod.Storage.Values;

/// <summary>
/// Knows which snapshots name a file with a damaged value. No peer can fetch such a snapshot, also after
/// the repair, because the repaired value goes to another file. See decision 0049.
/// </summary>
/// <param name="files">All files, by their numbers.</param>
/// <param name="retention">Knows the files that each snapshot names.</param>
internal sealed class NamedDamage(SortedList<uint, ValueFile> files, ValueRetention retention)
{
    /// <summary>The files that the newest snapshot names; null before the first one since the start.</summary>
    private IReadOnlyList<uint>? _named;
    private Slot _newest;

    /// <summary>The file of a <see cref="Report"/> that <see cref="Update"/> has not taken yet, or 0.</summary>
    private uint _reported;
    private volatile List<Slot> _spoiled = [];
    private bool _isInSnapshot;
    private bool _isInState;

    /// <summary>Whether the state has left the damaged files, so that a new snapshot would be sound.</summary>
    public bool EndsWithNextSnapshot => _isInSnapshot && !_isInState;

    /// <summary>Whether a fetch of the snapshot of a slot would probably fail. Any thread may ask.</summary>
    public bool Spoils(Slot slot) => Volatile.Read(ref _reported) != 0 || _spoiled.Contains(slot);

    /// <summary>Reports a file in which a fetch has met a damaged value. Any thread may call it.</summary>
    public void Report(uint file) => Volatile.Write(ref _reported, file);

    /// <summary>A new snapshot is durable, and names these files.</summary>
    public void SnapshotTaken(Slot slot, IReadOnlyList<uint> named)
    {
        _newest = slot;
        _named = named;
        Update();
    }

    public void Update()
    {
        var reported = Volatile.Read(ref _reported);
        files.GetValueOrDefault(reported)?.NoteDamagedValue();

        var damaged = files.Values.Where(static file => file.HasDamagedValue).ToList();
        _isInState = damaged.Exists(static file => file.Users > 0);
        _isInSnapshot = damaged.Exists(file => _named?.Contains(file.Number) ?? retention.IsNamed(file.Number));
        var naming = damaged.SelectMany(file => retention.SlotsNaming(file.Number));
        _spoiled = [.. naming.Where(slot => slot != _newest || _isInSnapshot)];

        // The report ends last. Otherwise another thread could see neither it nor its effect.
        Interlocked.CompareExchange(ref _reported, 0, reported);
    }
}
