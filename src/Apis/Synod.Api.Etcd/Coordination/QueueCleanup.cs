using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Outcomes;

namespace Synod.Api.Etcd.Coordination;

/// <summary>Deletes the key that a call has created, when the call stops waiting.</summary>
/// <remarks>
/// The deletion can come at any later time. Meanwhile the client can use the same lease, and so the same key, in
/// another request. Therefore the deletion has two conditions.
/// <para>
/// Older keys exclude the client in every protocol. They prove that its key has never been an owner.
/// </para>
/// <para>
/// The key has not been written since its creation. This proves that no mutex or election of etcd's libraries waits
/// with it, because <see cref="QueueEntryCall"/> writes it for them. They would miss the deletion, and act as a second
/// owner.
/// </para>
/// </remarks>
internal static class QueueCleanup
{
    /// <summary>A transaction has room for so many comparisons beside that of the key itself.</summary>
    private static readonly int BlockersMax = CommandLimits.Default.TransactionOperationsMax - 1;

    /// <summary>Changes only the mod revision of a key, so that no cleanup deletes it.</summary>
    /// <returns>The outcome. It has not succeeded if the key was deleted, even if it was created again.</returns>
    public static Task<TxnOutcome> PreventAsync(StoreAccess access, QueueEntry entry) =>
        access.WriteAsync<TxnOutcome>(writer =>
        {
            writer.Txn(new TxnShape(1, 1, 0));
            writer.Compare(LockQueue.Fence(entry.Key.Span, entry.CreateRevision));
            writer.Put(new PutOperation { Key = entry.Key.Span, KeepValue = true, KeepLease = true });
        });

    public static async Task RemoveIfWaitingAsync(StoreAccess access, ReadOnlyMemory<byte> name, QueueEntry mine)
    {
        // Each further attempt follows the deletion of an older key, so their number is limited.
        while (await ReadBlockersAsync(access, name, mine).ConfigureAwait(false) is [_, ..] blockers)
        {
            var outcome = await access.WriteAsync<TxnOutcome>(writer =>
            {
                writer.Txn(new TxnShape(1 + blockers.Count, 1, 0));
                writer.Compare(LockQueue.Fence(mine.Key.Span, mine.CreateRevision, ComparisonTarget.ModRevision));
                foreach (var blocker in blockers)
                {
                    writer.Compare(LockQueue.Fence(blocker.Key, blocker.CreateRevision));
                }
                writer.DeleteRange(new DeleteOperation { Key = mine.Key.Span });
            }).ConfigureAwait(false);
            if (outcome.Succeeded)
            {
                return;
            }
        }
    }

    /// <summary>An outdated state does no harm, because the deletion compares the keys again.</summary>
    private static Task<List<Candidate>> ReadBlockersAsync(
        StoreAccess access, ReadOnlyMemory<byte> name, QueueEntry mine) =>
        access.ReadAsync(
            (rights, _) => rights.MayWatch(LockQueue.RangeOf(name.Span)),
            store => BlockersOf(store, name.Span, mine), CancellationToken.None, asksQuorum: false);

    /// <summary>Older keys that fill the name: one as a rule, or all places of a semaphore. Otherwise none.</summary>
    private static List<Candidate> BlockersOf(OrderedStore store, ReadOnlySpan<byte> name, QueueEntry mine)
    {
        var older = LockQueue.CandidatesBefore(store, name, mine.CreateRevision);
        if (older.Count == 0 || LockQueue.ModRevisionOf(store, mine.Key.Span) != mine.CreateRevision)
        {
            return [];
        }
        var places = older.Min(static candidate => candidate.HoldersMax);
        if (places > Math.Min(older.Count, BlockersMax))
        {
            return [];
        }
        // The newest keys stay longest.
        return
        [
            .. older.OrderBy(static candidate => candidate.HoldersMax)
                .ThenByDescending(static candidate => candidate.CreateRevision).Take(places),
        ];
    }
}
