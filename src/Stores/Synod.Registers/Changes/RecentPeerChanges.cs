using Synod.Paxos;

namespace Synod.Registers.Changes;

/// <summary>
/// Remembers the registers at which other nodes work. Registers share entries, so one can be forgotten early. That
/// costs at most a refusal.
/// </summary>
internal sealed class RecentPeerChanges
{
    private const int EntriesMax = 1024;

    private readonly (ulong Hash, Instant Until)[] _entries = new (ulong, Instant)[EntriesMax];

    public void Add(ulong hash, Instant until) => _entries[PlaceOf(hash)] = (hash, until);

    public void Remove(ulong hash) => _entries[PlaceOf(hash)] = default;

    public bool Contains(Instant now, ulong hash) => RestOf(now, hash) > TimeSpan.Zero;

    /// <summary>How much longer the register is remembered.</summary>
    public TimeSpan RestOf(Instant now, ulong hash) =>
        _entries[PlaceOf(hash)] is var entry && entry.Hash == hash && now < entry.Until
            ? entry.Until - now : TimeSpan.Zero;

    private int PlaceOf(ulong hash) => (int)(hash % (ulong)_entries.Length);
}
