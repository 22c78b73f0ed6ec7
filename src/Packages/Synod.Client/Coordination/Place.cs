using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Client.Hosting;
using Synod.Client.Keys;
using Synod.Client.Leases;
using Synod.Protocol.Etcd;

namespace Synod.Client.Coordination;

/// <summary>
/// The key of a candidate, a participant or a member, from its creation to its deletion. No other place ever has the
/// same key with the same lease.
/// </summary>
internal sealed class Place : IAsyncDisposable
{
    private readonly Requests _requests;
    private readonly SharedLease _shared;
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenRegistration _leaseEnd;
    private readonly Lazy<Task> _released;

    /// <summary>Whether an attempt to create the key got no answer, so that it may still arrive.</summary>
    private bool _mayReturn;

    /// <summary>Begins to create the key.</summary>
    public Place(Requests requests, SharedLease lease, string name, string key, StoredValue value)
    {
        (_requests, _shared, Name, Key) = (requests, lease, name, key);
        _leaseEnd = Lease.CancelAtEnd(_lost);
        _released = new Lazy<Task>(ReleaseAsync);
        ClientMetrics.CountHeld(1);
        Created = CreateAsync(value);
    }

    public RenewedLease Lease => _shared.Lease;

    public string Name { get; }

    public string Key { get; }

    /// <summary>
    /// False if the lease had ended. The request is never cancelled, because the deletion could then overtake it.
    /// </summary>
    public Task<bool> Created { get; }

    /// <summary>The revision at which the key was written.</summary>
    public long Revision { get; private set; }

    public CancellationToken Lost => _lost.Token;

    /// <summary>Whether the present entry of the key is still this place.</summary>
    public bool Is(KeyEntry? entry) => entry?.LeaseId == Lease.Id && entry.CreatedRevision <= Revision;

    /// <summary>Adds <see cref="Is"/> to the conditions of a transaction.</summary>
    public KeyTransaction Require(KeyTransaction transaction)
    {
        var isOriginal = new Compare
        {
            Target = Compare.Types.CompareTarget.Create,
            Result = Compare.Types.CompareResult.Less,
            CreateRevision = Revision + 1,
        };
        return transaction.If(new KeyCondition(Key, Is, this), HasLease(), isOriginal);
    }

    public void MarkLost() => _ = _lost.CancelAsync();

    /// <summary>Deletes the key in the background.</summary>
    public void Abandon() => _ = _released.Value;

    /// <summary>Deletes the key. Without a lease it does not wait, because the servers are probably down.</summary>
    public ValueTask DisposeAsync()
    {
        var waits = !Lease.Ended.IsCancellationRequested;
        Abandon();
        return waits ? new ValueTask(_released.Value) : default;
    }

    private Compare HasLease() =>
        new() { Key = KeyRange.One(Key).Key, Target = Compare.Types.CompareTarget.Lease, Lease = Lease.Id };

    /// <summary>A repeated request finds the key of the first one, and keeps its revision.</summary>
    private async Task<bool> CreateAsync(StoredValue value)
    {
        var request = new TxnRequest
        {
            Compare = { HasLease(), KeyTransaction.ReserveMarkOf(Key) },
            Success = { new RequestOp { RequestRange = new RangeRequest { Key = KeyRange.One(Key).Key } } },
            Failure = { new RequestOp { RequestPut = KeyTransaction.PutOf(Key, value, Lease.Id) } },
        };
        try
        {
            var answer = await _requests.ChangeRepeatedlyAsync(
                (invoker, options) => new KV.KVClient(invoker).TxnAsync(request, options), CancellationToken.None,
                () => _mayReturn = true).ConfigureAwait(false);
            Revision = answer.Succeeded ? answer.Responses[0].ResponseRange.Kvs[0].ModRevision : answer.Header.Revision;
            return true;
        }
        catch (EtcdException e) when (e.Status == StatusCode.NotFound)
        {
            Lease.MarkLost();
            return false;
        }
        catch (EtcdException e)
        {
            throw _requests.Translate(e);
        }
    }

    private async Task ReleaseAsync()
    {
        MarkLost();
        _leaseEnd.Unregister();
        ClientMetrics.CountHeld(-1);
        await ((Task)Created).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isGone = await TryDeleteAsync().ConfigureAwait(false) && !_mayReturn;
        if (!isGone)
        {
            _shared.Retire(); // Only the end of the lease removes the key for certain.
        }
        if (_shared.Release())
        {
            _ = Lease.DisposeAsync().AsTask();
        }
        else if (!isGone)
        {
            _ = KeepDeletingAsync();
        }
    }

    /// <summary>Other keys keep the lease alive. Meanwhile this key must not block the next candidate.</summary>
    private async Task KeepDeletingAsync()
    {
        do
        {
            await Task.Delay(Lease.RenewalInterval, Lease.Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!Lease.Ended.IsCancellationRequested && (!await TryDeleteAsync().ConfigureAwait(false) || _mayReturn));
    }

    /// <summary>Deletes the key, unless another place has replaced it.</summary>
    private Task<bool> TryDeleteAsync()
    {
        var request = new KeyTransaction().Delete(Key).ToRequest();
        request.Compare.Add(HasLease());
        return _requests.TryCleanUpAsync(
            (invoker, options) => new KV.KVClient(invoker).TxnAsync(request, options), CancellationToken.None);
    }
}
