using Synod.Coordination;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;

namespace Synod.KeyValue.Coordination;

/// <summary>A key that holds a name or waits for it.</summary>
/// <param name="Key">The whole key.</param>
/// <param name="CreateRevision">Its order in the queue.</param>
/// <param name="HoldersMax">See <see cref="QueueKeys.HoldersMaxOf"/>.</param>
internal readonly record struct Candidate(byte[] Key, long CreateRevision, int HoldersMax);

/// <summary>
/// Reads the queue of a lock or an election from the store, for all APIs. The services of etcd wait for every key
/// below the name, as its libraries do. All others wait only for the candidates among these keys.
/// </summary>
internal static class LockQueue
{
    public static WatchRange RangeOf(ReadOnlySpan<byte> name) =>
        WatchRange.Below((byte[])[.. name, (byte)'/'], (byte[])[.. name, (byte)'/' + 1]);

    /// <summary>Holds while a key has a revision. A missing key has the revision 0.</summary>
    public static Comparison Fence(
        ReadOnlySpan<byte> key, long revision, ComparisonTarget target = ComparisonTarget.CreateRevision) =>
        new() { Key = key, Target = target, Result = ComparisonResult.Equal, Number = revision };

    public static StoredKeyValue? Find(OrderedStore store, ReadOnlySpan<byte> key) =>
        FirstOf(store, new RangeQuery { Key = key });

    /// <summary>Returns 0 for a missing key. It reads no value, because that could be damaged.</summary>
    public static long ModRevisionOf(OrderedStore store, ReadOnlySpan<byte> key) =>
        FirstOf(store, new RangeQuery { Key = key, KeysOnly = true })?.ModRevision ?? 0;

    public static StoredKeyValue? OldestKey(OrderedStore store, ReadOnlySpan<byte> name) =>
        FirstByAge(store, name, SortOrder.Ascending, maxCreateRevision: 0);

    /// <summary>The newest of the keys that were created before a revision, or null.</summary>
    public static StoredKeyValue? KeyBefore(OrderedStore store, ReadOnlySpan<byte> name, long createRevision) =>
        FirstByAge(store, name, SortOrder.Descending, createRevision - 1);

    public static StoredKeyValue? OldestCandidate(OrderedStore store, ReadOnlySpan<byte> name)
    {
        var all = CandidatesBefore(store, name, long.MaxValue);
        return all.Count == 0 ? null : Find(store, all.MinBy(static candidate => candidate.CreateRevision).Key);
    }

    /// <summary>The candidates that were created before a revision, in the order of their keys.</summary>
    public static List<Candidate> CandidatesBefore(
        OrderedStore store, ReadOnlySpan<byte> name, long createRevision, bool exceptShared = false)
    {
        var range = RangeOf(name);
        var older = new OlderCandidates(name.Length + 1, createRevision, exceptShared);
        store.Range(new RangeQuery { Key = range.First.Span, RangeEnd = range.End.Span }, ref older);
        return older.All;
    }

    private static StoredKeyValue? FirstByAge(
        OrderedStore store, ReadOnlySpan<byte> name, SortOrder order, long maxCreateRevision)
    {
        var range = RangeOf(name);
        return FirstOf(store, new RangeQuery
        {
            Key = range.First.Span,
            RangeEnd = range.End.Span,
            SortTarget = SortTarget.CreateRevision,
            SortOrder = order,
            MaxCreateRevision = maxCreateRevision,
            Limit = 1,
        });
    }

    private static StoredKeyValue? FirstOf(OrderedStore store, RangeQuery query)
    {
        var first = default(FirstKey);
        store.Range(in query, ref first);
        return first.Found;
    }

    private struct FirstKey : IKeyValueSink
    {
        public StoredKeyValue? Found { get; private set; }

        public void Take(in KeyValueView keyValue) => Found ??= new StoredKeyValue(in keyValue);
    }

    private readonly struct OlderCandidates(int prefixLength, long createRevision, bool exceptShared) : IKeyValueSink
    {
        public List<Candidate> All { get; } = [];

        public void Take(in KeyValueView keyValue)
        {
            var ending = keyValue.Key[prefixLength..];
            if (keyValue.CreateRevision >= createRevision || !QueueKeys.IsCandidate(ending, keyValue.Lease))
            {
                return;
            }
            var mark = QueueKeys.MarkOf(keyValue.Value, keyValue.CreateRevision, keyValue.ModRevision);
            if (!exceptShared || !QueueKeys.IsShared(ending, keyValue.Lease, mark))
            {
                var holdersMax = QueueKeys.HoldersMaxOf(ending, keyValue.Lease, mark);
                All.Add(new Candidate(keyValue.Key.ToArray(), keyValue.CreateRevision, holdersMax));
            }
        }
    }
}
