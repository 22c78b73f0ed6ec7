using System.Diagnostics;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Client.Keys;

/// <summary>Sends changes of keys. Only a condition of the caller gives a result; every failure throws.</summary>
internal sealed class KeyChanges(Requests requests)
{
    /// <summary>The search for the locks of a large range can take the whole time of a request.</summary>
    private const int AttemptsMin = 3;

    public async Task<Done> PutAsync(PutRequest request, CancellationToken cancellation)
    {
        var answer = await SendAsync(
            (invoker, options) => new KV.KVClient(invoker).PutAsync(request, options), cancellation)
            .ConfigureAwait(false);
        return new Done(answer.Header.Revision);
    }

    public async Task<Done> DeleteAsync(KeyRange range, CancellationToken cancellation)
    {
        if (range.SkipsLocks)
        {
            return (await CommitAsync(new KeyTransaction().Delete(range), cancellation).ConfigureAwait(false))
                .EnsureDone();
        }
        var request = new DeleteRangeRequest { Key = range.Key, RangeEnd = range.RangeEnd };
        var answer = await SendAsync(
            (invoker, options) => new KV.KVClient(invoker).DeleteRangeAsync(request, options), cancellation)
            .ConfigureAwait(false);
        return new Done(answer.Header.Revision);
    }

    public async Task<ChangeResult> CommitAsync(KeyTransaction transaction, CancellationToken cancellation)
    {
        var deletions = transaction.RangesWithoutLocks.Select(static range => new RangeDeletion(range)).ToList();
        var began = Stopwatch.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            var request = deletions.Count == 0 ? transaction.ToRequest() : transaction.ToRequest().Clone();
            deletions.ForEach(deletion => deletion.AddTo(request));
            var answer = await SendAsync(
                (invoker, options) => new KV.KVClient(invoker).TxnAsync(request, options), cancellation)
                .ConfigureAwait(false);
            if (answer.Succeeded)
            {
                return new Done(answer.Header.Revision);
            }
            if (ConflictOf(transaction.Conditions, answer) is { } conflict)
            {
                return conflict;
            }
            if (attempt >= AttemptsMin && Stopwatch.GetElapsedTime(began) > requests.Timeout)
            {
                throw new SynodException(
                    "nothing was changed, because the range to delete kept getting new keys with a lease, which "
                    + "could be locks; keep locks out of the range, and delete it with WithLocks()");
            }
            foreach (var deletion in deletions)
            {
                await FindLocksAsync(deletion, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Null if all conditions are met, so that the guard of a deletion has failed.</summary>
    /// <exception cref="LockLostException">A lock is lost. That counts before all other conditions.</exception>
    private static NotDone? ConflictOf(IReadOnlyList<KeyCondition> conditions, TxnResponse answer)
    {
        List<string> unmet = [];
        List<KeyEntry> current = [];
        foreach (var (condition, read) in conditions.Zip(answer.Responses))
        {
            var entry = read.ResponseRange.Kvs is [var pair] ? KeyEntry.Of(pair) : null;
            if (!condition.IsMet(entry))
            {
                if (condition.Lock is { } lost)
                {
                    lost.MarkLost();
                    throw new LockLostException(lost.Name);
                }
                unmet.Add(condition.Key);
            }
            if (entry is not null && condition.Lock is null)
            {
                current.Add(entry);
            }
        }
        return unmet.Count == 0 ? null : new NotDone($"a condition was not met: {string.Join(", ", unmet.Distinct())}")
        {
            Current = [.. current.DistinctBy(static entry => entry.Key)],
        };
    }

    private async Task FindLocksAsync(RangeDeletion deletion, CancellationToken cancellation)
    {
        try
        {
            deletion.Learn(
                await LockKeys.FindAsync(requests, deletion.UnknownKeys(), cancellation).ConfigureAwait(false));
        }
        catch (EtcdException e)
        {
            throw requests.Translate(e);
        }
    }

    private async Task<T> SendAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, CancellationToken cancellation)
    {
        try
        {
            return await requests.ChangeAsync(method, cancellation).ConfigureAwait(false);
        }
        catch (EtcdException e)
        {
            throw requests.TranslateChange(e);
        }
    }
}
