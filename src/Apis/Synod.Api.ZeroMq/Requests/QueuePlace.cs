using Synod.Coordination;
using Synod.KeyValue;
using Synod.KeyValue.Coordination;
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

    public static QueuePlace Read(
        OrderedStore store, ReadOnlyMemory<byte> name, long lease, LockMode mode, ReadOnlyMemory<byte> value)
    {
        var key = QueueKeys.KeyOf(name.Span, lease);
        var queue = LockQueue.RangeOf(name.Span);
        if (LockQueue.Find(store, key) is not { } own)
        {
            return new QueuePlace(key, 0, false, false, queue);
        }
        var rivals = LockQueue.CandidatesBefore(
            store, name.Span, own.CreateRevision, exceptShared: mode == LockMode.Shared);
        var holdersMax = rivals.Select(static rival => rival.HoldersMax).Append(Math.Max(1, mode.HoldersMax)).Min();
        var blocker = mode.HoldersMax <= 1 && rivals.Count > 0
            ? WatchRange.Single(rivals.MaxBy(static rival => rival.CreateRevision).Key)
            : queue;
        var stored = mode == LockMode.Exclusive
            ? own.Value.Span : QueueKeys.MarkOf(own.Value.Span, own.CreateRevision, own.ModRevision);
        // Up to data format 4, the key of a semaphore had no value. Its client can continue.
        var hasValue = stored.SequenceEqual(value.Span) || (mode.HoldersMax > 1 && own.Value.IsEmpty);
        return new QueuePlace(key, own.CreateRevision, rivals.Count < holdersMax, hasValue, blocker)
        {
            IsShared = QueueKeys.IsMark(own.Value.Span),
            IsData = !QueueKeys.IsCandidate(key.AsSpan(name.Length + 1), own.Lease),
        };
    }
}
