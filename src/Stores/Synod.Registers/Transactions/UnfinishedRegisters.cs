using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Core;

namespace Synod.Registers.Transactions;

/// <summary>
/// The registers in which this node's acceptor has seen an intent or a commit record. Without a regular check, a dead
/// coordinator would leave them in registers that no client asks for.
/// </summary>
internal sealed class UnfinishedRegisters(TransactionExchange exchange)
{
    private const int ChecksPerTimeout = 10;

    private sealed class Entry(ReadOnlyMemory<byte> key, ulong hash) : IKeyEntry<Entry>
    {
        public ReadOnlyMemory<byte> Key => key;

        public ulong Hash => hash;

        public Entry? Next { get; set; }

        /// <summary>The oldest transaction at the last check, and when a check has first found it.</summary>
        public (Ballot Transaction, Instant Since) Seen { get; set; }
    }

    private readonly KeyTable<Entry> _entries = new();
    private readonly Queue<(Entry Entry, Instant Due)> _queue = new();

    public Instant Next => _queue.TryPeek(out var first) ? first.Due : Instant.Never;

    /// <summary>Their keys. Some may be finished.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Keys => _queue.Select(static queued => queued.Entry.Key);

    private TimeSpan CheckEvery => exchange.Options.RequestTimeout / ChecksPerTimeout;

    public void Add(Instant now, ReadOnlySpan<byte> key, ulong hash)
    {
        if (_entries.Find(hash, key) is null)
        {
            var entry = new Entry(key.ToArray(), hash);
            _entries.Add(entry);
            _queue.Enqueue((entry, now + CheckEvery));
        }
    }

    public void Turn(Instant now)
    {
        while (Next <= now)
        {
            var entry = _queue.Dequeue().Entry;
            var state = exchange.StateOf(entry.Key.Span);
            if (state.IsEmpty)
            {
                _entries.Remove(entry);
                continue;
            }
            var oldest = state.Records.IsEmpty
                ? state.Obstacle!.Value : new Intent(state.Records[0].Transaction, null, null);
            if (entry.Seen.Transaction != oldest.Transaction)
            {
                entry.Seen = (oldest.Transaction, now);
            }
            TimeSpan? patience = exchange.Traces.IsWaiting(now) ? exchange.Options.RequestTimeout : null;
            exchange.RecoverIfAbandoned(entry.Key, oldest, entry.Seen.Since, patience);
            _queue.Enqueue((entry, now + CheckEvery));
        }
    }
}
