using System.Collections.Concurrent;

namespace Synod.Contracts;

/// <summary>
/// A bounded queue between actors, with many senders and one receiver. It never blocks: a full mailbox rejects the
/// item.
/// </summary>
/// <typeparam name="T">The type of the items.</typeparam>
/// <param name="limit">The most items that can wait.</param>
/// <param name="wake">
/// Called after each accepted item. It wakes the receiver's thread, or notifies the scheduler of a simulation.
/// </param>
internal sealed class Mailbox<T>(int limit, Action wake)
{
    private readonly ConcurrentQueue<T> _queue = new();
    private int _count;

    /// <summary>The number of waiting items.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The most items that can wait.</summary>
    public int Limit => limit;

    /// <summary>Adds an item. Returns false if the mailbox is full.</summary>
    public bool TryPost(T item)
    {
        if (Interlocked.Increment(ref _count) > limit)
        {
            Interlocked.Decrement(ref _count);
            return false;
        }
        _queue.Enqueue(item);
        wake();
        return true;
    }

    /// <summary>Takes the oldest item. Returns false if the mailbox is empty.</summary>
    public bool TryTake(out T item)
    {
        // Most mailboxes are empty in most turns. The count rises before an item is added, so zero means empty.
        item = default!;
        if (Count > 0 && _queue.TryDequeue(out item!))
        {
            Interlocked.Decrement(ref _count);
            return true;
        }
        return false;
    }
}
