using System.Runtime.CompilerServices;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Client.Keys;

/// <summary>Keys over the KV and Watch services of etcd.</summary>
internal sealed class KeyStore(Requests requests) : IKeys
{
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
                entries.AddRange(page.Kvs.Select(KeyEntry.Of));
            }
        }
        catch (EtcdException e)
        {
            throw requests.Translate(e);
        }
        return new KeySnapshot(revision, entries);
    }

    public Task<ChangeResult> PutAsync(string key, StoredValue value, CancellationToken cancellationToken = default) =>
        PutAsync(KeyTransaction.PutOf(key, value, 0), cancellationToken);

    public Task<ChangeResult> PutAsync(
        string key, StoredValue value, ILease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return PutAsync(KeyTransaction.PutOf(key, value, lease.Id), cancellationToken);
    }

    public Task<ChangeResult> CompareAndSetAsync(
        string key, long expectedRevision, StoredValue value, CancellationToken cancellationToken = default) =>
        CommitAsync(new KeyTransaction().IfRevision(key, expectedRevision).Put(key, value), cancellationToken);

    public async Task<ChangeResult> DeleteAsync(KeyRange range, CancellationToken cancellationToken = default)
    {
        var request = new DeleteRangeRequest { Key = range.Key, RangeEnd = range.RangeEnd };
        return await ChangeAsync(
            (invoker, options) => new KV.KVClient(invoker).DeleteRangeAsync(request, options),
            answer => new Done(answer.Header.Revision), cancellationToken).ConfigureAwait(false);
    }

    public async Task<ChangeResult> CommitAsync(
        KeyTransaction transaction, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var request = transaction.ToRequest();
        return await ChangeAsync(
            (invoker, options) => new KV.KVClient(invoker).TxnAsync(request, options),
            answer => answer.Succeeded ? new Done(answer.Header.Revision) : ConflictOf(request, answer),
            cancellationToken).ConfigureAwait(false);
    }

    public IAsyncEnumerable<KeyChange> WatchAsync(
        KeyRange range, long fromRevision = 0, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(fromRevision);
        return requests.WatchAsync(range, fromRevision, cancellationToken).Expand(
            static response => response.CompactRevision == 0 ? ChangesOf(response) : throw GapOf(response),
            cancellationToken);
    }

    /// <summary>Watches a range. The sequence ends if changes are missing; the caller then reads again.</summary>
    /// <exception cref="SynodException">The watch could not begin in time.</exception>
    public IAsyncEnumerable<KeyChange> WatchUntilCompactedAsync(
        KeyRange range, long fromRevision, CancellationToken cancellationToken) =>
        requests.WatchAsync(range, fromRevision, cancellationToken).Expand(ChangesOf, cancellationToken);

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
            var responses = requests.WatchAsync(range, snapshot.Revision + 1, cancellationToken);
            await foreach (var response in responses.ConfigureAwait(false))
            {
                var events = response.Events;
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

    private static IEnumerable<KeyChange> ChangesOf(WatchResponse response) => response.Events.Select(KeyChange.Of);

    private static SynodException GapOf(WatchResponse last) => new(
        (ReferenceEquals(last, WatchContinuity.Broken)
            ? "the store does not have the history of this watch, so it was probably wiped or restored"
            : $"the store no longer has the changes before revision {last.CompactRevision}")
        + "; read the keys again and watch from the next revision");

    private static NotDone ConflictOf(TxnRequest request, TxnResponse answer)
    {
        var present = answer.Responses.Where(response => response.ResponseRange is not null)
            .SelectMany(response => response.ResponseRange.Kvs).Select(KeyEntry.Of).DistinctBy(entry => entry.Key);
        var keys = string.Join(", ", request.Compare.Select(condition => condition.Key.ToStringUtf8()).Distinct());
        return new NotDone($"a condition was not met: {keys}") { IsConflict = true, Current = [.. present] };
    }

    private Task<ChangeResult> PutAsync(PutRequest request, CancellationToken cancellationToken) => ChangeAsync(
        (invoker, options) => new KV.KVClient(invoker).PutAsync(request, options),
        answer => new Done(answer.Header.Revision), cancellationToken);

    private async Task<ChangeResult> ChangeAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, Func<T, ChangeResult> resultOf,
        CancellationToken cancellationToken)
    {
        try
        {
            return resultOf(await requests.ChangeAsync(method, cancellationToken).ConfigureAwait(false));
        }
        catch (EtcdException e)
        {
            return requests.ResultOf(e);
        }
    }
}
