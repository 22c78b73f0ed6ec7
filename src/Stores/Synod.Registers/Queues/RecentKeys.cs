using Synod.Paxos;

namespace Synod.Registers.Queues;

/// <summary>
/// Remembers registers for a time. Registers share entries, so one can be forgotten early. That costs at most a
/// refusal.
/// </summary>
internal sealed class RecentKeys(TimeSpan keptFor)
{
    private const int EntriesMax = 1024;

    private readonly (ulong Hash, Instant AddedAt)[] _entries = new (ulong, Instant)[EntriesMax];

    public void Add(Instant now, ulong hash) => _entries[hash % EntriesMax] = (hash, now);

    public bool Contains(Instant now, ulong hash) => WasAddedWithin(keptFor, now, hash);

    public bool WasAddedWithin(TimeSpan time, Instant now, ulong hash) =>
        _entries[hash % EntriesMax] is var entry && entry.Hash == hash && now - entry.AddedAt < time;
}
