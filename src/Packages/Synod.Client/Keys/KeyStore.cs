using System.Runtime.CompilerServices;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Client.Keys;

/// <summary>Keys over the KV and Watch services of etcd.</summary>
internal sealed class KeyStore(Requests requests) : IKeys
{
    private readonly KeyChanges _changes = new(requests);

    public async Task<KeyEntry?> GetAsync(string key, CancellationToken cancellationToken = default)
    {
        var request = new RangeRequest { Key = KeyRange.One(key).Key };
        var answer = await requests.ReadAsync(
            (invoker, options) => new KV.KVClient(invoker).RangeAsync(request, options), cancellationToken)
                .ConfigureAwait(false);
        return answer.Kvs.Count == 0 ? null : KeyEntry.Of(answer.Kvs[0]);
    }

    public Task<KeySnapshot> ListAsync(KeyRange range, CancellationToken cancellationToken = default) =>
        ListAsync(range, 0, cancellationToken);

    /// <summary>Reads a range at a revision; 0 stands for the present one.</summary>
    public async Task<KeySnapshot> ListAsync(KeyRange range, long revision, CancellationToken cancellationToken)
    {
        var entries = new List<KeyEntry>();
        var request = new RangeRequest { Key = range.Key, RangeEnd = range.RangeEnd, Revision = revision };
        try
        {
            var pages = RangePages.ReadAsync(
                page => requests.TryReadAsync(
                    (invoker, options) => new KV.KVClient(invoker).RangeAsync(page, options), cancellationToken),
                request);
            await foreach (var page in pages.ConfigureAwait(false))
            {
                revision = revision == 0 ? page.Header?.Revision ?? 0 : revision;
                entries.AddRange(
                    page.Kvs.Where(pair => !(range.SkipsLocks && LockKeys.IsLock(pair))).Select(KeyEntry.Of));
            }
        }
        catch (EtcdException e)
        {
            throw requests.Translate(e);
        }
        return new KeySnapshot(revision, entries);
    }

    public Task<Done> PutAsync(string key, StoredValue value, CancellationToken cancellationToken = default) =>
        _changes.PutAsync(KeyTransaction.PutOf(key, value, 0), cancellationToken);

    public Task<Done> PutAsync(
        string key, StoredValue value, ILease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return _changes.PutAsync(LockKeys.RequireData(KeyTransaction.PutOf(key, value, lease.Id)), cancellationToken);
    }

    public Task<ChangeResult> CompareAndSetAsync(
        string key, long expectedRevision, StoredValue value, CancellationToken cancellationToken = default) =>
        CommitAsync(new KeyTransaction().IfRevision(key, expectedRevision).Put(key, value), cancellationToken);

    public Task<Done> DeleteAsync(KeyRange range, CancellationToken cancellationToken = default) =>
        _changes.DeleteAsync(range, cancellationToken);

    public Task<ChangeResult> CommitAsync(KeyTransaction transaction, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return _changes.CommitAsync(transaction, cancellationToken);
    }

    public IAsyncEnumerable<KeyChange> WatchAsync(
        KeyRange range, long fromRevision = 0, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(fromRevision);
        return EventsAsync(range, fromRevision, endsAtGap: false, cancellationToken)
            .Expand(ChangesOf, cancellationToken);
    }

    /// <summary>Watches a range. The sequence ends if changes are missing; the caller then reads again.</summary>
    /// <exception cref="SynodException">The watch could not begin in time.</exception>
    public IAsyncEnumerable<KeyChange> WatchUntilCompactedAsync(
        KeyRange range, long fromRevision, CancellationToken cancellationToken) =>
        EventsAsync(range, fromRevision, endsAtGap: true, cancellationToken).Expand(ChangesOf, cancellationToken);

    /// <summary>Returns all keys of a range, and again after changes.</summary>
    /// <param name="range">The keys.</param>
    /// <param name="showsEachRevision">If false, the revisions that arrive together give one snapshot.</param>
    /// <param name="cancellationToken">Ends the sequence.</param>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public async IAsyncEnumerable<KeySnapshot> FollowAsync(
        KeyRange range, bool showsEachRevision, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true) // A gap in the history ends the watch.
        {
            var snapshot = await ListAsync(range, cancellationToken).ConfigureAwait(false);
            yield return snapshot;
            var entries = new SortedDictionary<string, KeyEntry>(StringComparer.Ordinal);
            foreach (var entry in snapshot.Entries)
            {
                entries[entry.Key] = entry; // Keys that are not UTF-8 can have the same text.
            }
            var batches = EventsAsync(range, snapshot.Revision + 1, endsAtGap: true, cancellationToken);
            await foreach (var events in batches.ConfigureAwait(false))
            {
                for (var i = 0; i < events.Count; i++)
                {
                    var change = KeyChange.Of(events[i]);
                    entries.Remove(change.Key);
                    if (change.Entry is { } entry)
                    {
                        entries.Add(change.Key, entry);
                    }
                    var revision = events[i].Kv.ModRevision;
                    if (i == events.Count - 1 || (showsEachRevision && events[i + 1].Kv.ModRevision != revision))
                    {
                        yield return new KeySnapshot(revision, [.. entries.Values]);
                    }
                }
            }
        }
    }

    private static IEnumerable<KeyChange> ChangesOf(IReadOnlyList<Event> events) => events.Select(KeyChange.Of);

    private static SynodException GapOf(WatchResponse last) => new(
        (ReferenceEquals(last, WatchContinuity.Broken)
            ? "the store does not have the history of this watch, so it was probably wiped or restored"
            : $"the store no longer has the changes before revision {last.CompactRevision}")
        + "; read the keys again and watch from the next revision");

    /// <summary>The events of each response. A gap in the history ends the sequence, or else throws.</summary>
    private async IAsyncEnumerable<IReadOnlyList<Event>> EventsAsync(
        KeyRange range, long from, bool endsAtGap, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var locks = range.SkipsLocks ? new LockEvents(requests, range) : null;
        await foreach (var response in requests.WatchAsync(range, from, cancellation).ConfigureAwait(false))
        {
            if (response.CompactRevision != 0 && !endsAtGap)
            {
                throw GapOf(response);
            }
            yield return locks is null
                ? response.Events
                : await locks.WithoutLocksAsync(response.Events, cancellation).ConfigureAwait(false);
        }
    }
}
