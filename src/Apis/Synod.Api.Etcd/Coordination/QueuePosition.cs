using Synod.KeyValue;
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
        var own = Find(store, entry.Key.Span);
        return new(
            own?.CreateRevision == entry.CreateRevision ? own : null,
            First(store, name, SortOrder.Descending, entry.CreateRevision - 1), store.CurrentRevision);
    }

    public static StoredKeyValue? OwnerOf(OrderedStore store, ReadOnlySpan<byte> name) =>
        First(store, name, SortOrder.Ascending, maxCreateRevision: 0);

    public static StoredKeyValue? Find(OrderedStore store, ReadOnlySpan<byte> key) =>
        FirstOf(store, new RangeQuery { Key = key });

    private static StoredKeyValue? First(
        OrderedStore store, ReadOnlySpan<byte> name, SortOrder order, long maxCreateRevision)
    {
        var queue = OwnershipQueue.RangeOf(name);
        return FirstOf(store, new RangeQuery
        {
            Key = queue.First.Span,
            RangeEnd = queue.End.Span,
            SortTarget = SortTarget.CreateRevision,
            SortOrder = order,
            MaxCreateRevision = maxCreateRevision,
            Limit = 1,
        });
    }

    private static StoredKeyValue? FirstOf(OrderedStore store, RangeQuery query)
    {
        var found = new Found([]);
        store.Range(in query, ref found);
        return found.All.Count > 0 ? found.All[0] : null;
    }

    private readonly record struct Found(List<StoredKeyValue> All) : IKeyValueSink
    {
        public void Take(in KeyValueView keyValue) => All.Add(new StoredKeyValue(in keyValue));
    }
}
