using Synod.Paxos;
using Synod.Registers.Core;

namespace Synod.Registers.Deletion;

/// <summary>A register without content that waits for its removal.</summary>
/// <param name="Key">The key.</param>
/// <param name="Hash">The hash of the key.</param>
/// <param name="Tries">How often the removal was postponed.</param>
internal readonly record struct EmptyRegister(ReadOnlyMemory<byte> Key, ulong Hash, int Tries);

/// <summary>
/// Registers without content that this node's acceptor holds. A full queue takes no further registers. This node does
/// not remove those before its next restart, which only costs memory.
/// </summary>
/// <remarks>
/// A register is in the queue once. A removal can write its tombstone again, and every acceptor then adds it. With an
/// entry for each write, each failed removal would cause several more, until they outbid each other and all clients.
/// </remarks>
internal sealed class RemovalQueue
{
    private const int CountMax = 1 << 20;

    /// <summary>The memory of an entry without its key.</summary>
    private const int EntryBytes = 128;

    private readonly PriorityQueue<Entry, Instant> _queue = new();
    private readonly KeyTable<Entry> _entries = new();

    /// <summary>No removal is due before this time.</summary>
    public Instant Next => _queue.TryPeek(out _, out var due) ? due : Instant.Never;

    /// <summary>The number of registers.</summary>
    public int Count => _queue.Count;

    /// <summary>The memory of the entries.</summary>
    public long Bytes { get; private set; }

    public bool Contains(ReadOnlySpan<byte> key, ulong hash) => _entries.Find(hash, key) is not null;

    /// <summary>Adds a register. One that waits already is due at the later of both times.</summary>
    public void Add(in EmptyRegister register, Instant due)
    {
        if (_entries.Find(register.Hash, register.Key.Span) is { } waiting)
        {
            waiting.Tries = register.Tries;
            waiting.Due = due > waiting.Due ? due : waiting.Due;
        }
        else if (_queue.Count < CountMax)
        {
            var entry = new Entry(register.Key, register.Hash) { Tries = register.Tries, Due = due };
            _entries.Add(entry);
            _queue.Enqueue(entry, due);
            Bytes += EntryBytes + register.Key.Length;
        }
    }

    /// <summary>Takes a register whose removal is due.</summary>
    public bool TryTake(Instant now, out EmptyRegister register)
    {
        while (Next <= now && _queue.TryDequeue(out var entry, out _))
        {
            if (entry.Due <= now)
            {
                _entries.Remove(entry);
                Bytes -= EntryBytes + entry.Key.Length;
                register = new EmptyRegister(entry.Key, entry.Hash, entry.Tries);
                return true;
            }
            _queue.Enqueue(entry, entry.Due);
        }
        register = default;
        return false;
    }

    private sealed class Entry(ReadOnlyMemory<byte> key, ulong hash) : IKeyEntry<Entry>
    {
        public ReadOnlyMemory<byte> Key => key;

        public ulong Hash => hash;

        public Entry? Next { get; set; }

        public int Tries { get; set; }

        /// <summary>It can be later than the place in the queue.</summary>
        public Instant Due { get; set; }
    }
}
