using Synod.KeyValue;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Reads;

namespace Synod.Api.Etcd.Coordination;

/// <summary>Where a key stands in an ownership queue.</summary>
/// <param name="Own">The key itself; null if it was deleted, even if it was created again.</param>
/// <param name="Before">The newest of the older keys; null if the key is the owner.</param>
/// <param name="Revision">The revision of the store.</param>
internal readonly record struct QueuePosition(StoredKeyValue? Own, StoredKeyValue? Before, long Revision)
{
    public static QueuePosition Of(OrderedStore store, ReadOnlySpan<byte> name, QueueEntry entry)
    {
        var own = LockQueue.Find(store, entry.Key.Span);
        return new(
            own?.CreateRevision == entry.CreateRevision ? own : null,
            LockQueue.KeyBefore(store, name, entry.CreateRevision), store.CurrentRevision);
    }
}
