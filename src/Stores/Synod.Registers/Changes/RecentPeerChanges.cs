using Synod.Paxos;

namespace Synod.Registers.Changes;

/// <summary>
/// Remembers which registers other nodes have just changed. Registers share entries, so one can be forgotten early.
/// That costs at most a refusal.
/// </summary>
/// <param name="keptFor">It must exceed a slow round, so that a busy register stays known between its rounds.</param>
internal sealed class RecentPeerChanges(TimeSpan keptFor)
{
    private const int EntriesMax = 1024;

    private readonly (ulong Hash, Instant Until)[] _entries = new (ulong, Instant)[EntriesMax];

    public void Add(Instant now, ulong hash) => _entries[PlaceOf(hash)] = (hash, now + keptFor);

    public bool Contains(Instant now, ulong hash) =>
        _entries[PlaceOf(hash)] is var entry && entry.Hash == hash && now < entry.Until;

    private int PlaceOf(ulong hash) => (int)(hash % (ulong)_entries.Length);
}
