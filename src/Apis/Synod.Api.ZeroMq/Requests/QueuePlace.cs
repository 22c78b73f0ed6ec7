using Synod.Coordination;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>How many clients can have a lock at the same time.</summary>
/// <param name="HoldersMax">The most holders; 0 if any number of shared holders is allowed.</param>
internal readonly record struct LockMode(int HoldersMax)
{
    public static LockMode Exclusive => new(1);

    public static LockMode Shared => new(0);

    public ReadOnlyMemory<byte> Value => this == Shared ? QueueKeys.SharedValue.ToArray()
        : this == Exclusive ? []
        : QueueKeys.SemaphoreValue(HoldersMax);
}

/// <summary>
/// The place of a client in the queue of a lock or election. Each client has a key with a lease below the name, and the
/// oldest key is the owner. The keys are those of etcd's client libraries, which can wait in the same queue.
/// </summary>
/// <param name="Key">The key of the client.</param>
/// <param name="Token">The revision that created the key: its order in the queue, and the fencing token. 0 if there is no
/// such key.</param>
/// <param name="IsOwner">Whether the client has the lock.</param>
/// <param name="HasValue">Whether the key has the expected value.</param>
/// <param name="Blocker">The deletion of one of these keys can make the client the owner.</param>
internal readonly record struct QueuePlace(
    ReadOnlyMemory<byte> Key, long Token, bool IsOwner, bool HasValue, WatchRange Blocker)
{
    /// <summary>Whether the key is that of a shared holder or of a semaphore.</summary>
    public bool IsShared { get; private init; }

    /// <summary>Whether the key exists, but other clients take it for data.</summary>
    public bool IsData { get; private init; }

    /// <summary>The keys of a queue.</summary>
    public static WatchRange RangeOf(ReadOnlySpan<byte> name) =>
        WatchRange.Below((byte[])[.. name, (byte)'/'], (byte[])[.. name, (byte)'/' + 1]);

    public static QueuePlace Read(
        OrderedStore store, ReadOnlyMemory<byte> name, long lease, LockMode mode, ReadOnlyMemory<byte> value)
    {
        var key = QueueKeys.KeyOf(name.Span, lease);
        var queue = RangeOf(name.Span);
        var mine = new First([]);
        store.Range(new RangeQuery { Key = key }, ref mine);
        if (mine.All is not [var own])
        {
            return new QueuePlace(key, 0, false, false, queue);
        }
        var older = new Older(name.Length + 1, own.CreateRevision, mode);
        store.Range(new RangeQuery { Key = queue.First.Span, RangeEnd = queue.End.Span }, ref older);
        var stored = mode == LockMode.Exclusive
            ? own.Value.Span : QueueKeys.MarkOf(own.Value.Span, own.CreateRevision, own.ModRevision);
        // The release 0.1.0 has stored the key of a semaphore without a value. Its client can continue.
        var hasValue = stored.SequenceEqual(value.Span) || (mode.HoldersMax > 1 && own.Value.IsEmpty);
        return new QueuePlace(
            key, own.CreateRevision, older.Count < older.HoldersMax, hasValue,
            mode.HoldersMax <= 1 && older.Newest is { } blocker ? WatchRange.Single(blocker) : queue)
        {
            IsShared = QueueKeys.IsMark(own.Value.Span),
            IsData = !QueueKeys.IsCandidate(key.AsSpan(name.Length + 1), own.Lease),
        };
    }

    /// <summary>The oldest key of a queue, which belongs to the owner; null if the queue is empty.</summary>
    public static StoredKeyValue? OwnerOf(OrderedStore store, ReadOnlySpan<byte> name)
    {
        var queue = RangeOf(name);
        var all = new First([]);
        store.Range(new RangeQuery { Key = queue.First.Span, RangeEnd = queue.End.Span }, ref all);
        var prefix = name.Length + 1;
        return all.All.Where(key => QueueKeys.IsCandidate(key.Key.Span[prefix..], key.Lease))
            .MinBy(static key => key.CreateRevision);
    }

    private readonly struct First(List<StoredKeyValue> all) : IKeyValueSink
    {
        public List<StoredKeyValue> All => all;

        public void Take(in KeyValueView keyValue) => all.Add(new StoredKeyValue(in keyValue));
    }

    /// <summary>Counts the clients that are before another one and cannot share the lock with it.</summary>
    private struct Older(int prefix, long createRevision, LockMode mode) : IKeyValueSink
    {
        private long _newest;

        public int Count { get; private set; }

        public int HoldersMax { get; private set; } = Math.Max(1, mode.HoldersMax);

        public byte[]? Newest { get; private set; }

        public void Take(in KeyValueView keyValue)
        {
            var ending = keyValue.Key[prefix..];
            var mark = QueueKeys.MarkOf(keyValue.Value, keyValue.CreateRevision, keyValue.ModRevision);
            if (keyValue.CreateRevision >= createRevision || !QueueKeys.IsCandidate(ending, keyValue.Lease)
                || (mode == LockMode.Shared && QueueKeys.IsShared(ending, keyValue.Lease, mark)))
            {
                return;
            }
            Count++;
            HoldersMax = Math.Min(HoldersMax, QueueKeys.HoldersMaxOf(ending, keyValue.Lease, mark));
            if (keyValue.CreateRevision > _newest)
            {
                _newest = keyValue.CreateRevision;
                Newest = keyValue.Key.ToArray();
            }
        }
    }
}
