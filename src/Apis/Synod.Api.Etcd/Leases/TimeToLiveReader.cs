using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Leases;

/// <summary>
/// The method <c>LeaseTimeToLive</c>. The remaining time comes from the leader, the keys from this node.
/// </summary>
internal sealed class TimeToLiveReader(INode node, ApiIdentity identity, TimeProvider time)
{
    private const long NoLease = -1;

    /// <summary>The delay before a new leader, which cannot answer yet, is asked again.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    public async Task<IMessage> TimeToLiveAsync(
        LeaseTimeToLiveRequest request, WaitingCall call, CancellationToken cancelled)
    {
        var (lease, keys, revision) = await ReadAsync(request, call.Caller, cancelled).ConfigureAwait(false);
        var answer = new LeaseTimeToLiveResponse
        {
            Header = identity.Now.Header(revision),
            ID = request.ID,
            TTL = NoLease,
        };
        if (lease.Id == 0
            || await RemainingSecondsAsync(request.ID, cancelled).ConfigureAwait(false) is not { } seconds)
        {
            return answer;
        }
        answer.TTL = seconds;
        answer.GrantedTTL = lease.TtlSeconds;
        answer.Keys.AddRange(keys.Select(static key => UnsafeByteOperations.UnsafeWrap(key)));
        return answer;
    }

    private Task<(LeaseView Lease, List<byte[]> Keys, long Revision)> ReadAsync(
        LeaseTimeToLiveRequest request, Caller caller, CancellationToken cancelled)
    {
        if (!request.Keys)
        {
            return new StoreAccess(node, caller).ReadAsync<(LeaseView, List<byte[]>, long)>(
                static (rights, _) => rights.IsUser,
                store => (store.TryGetLease(request.ID, out var found) ? found : default, [], store.CurrentRevision),
                cancelled);
        }
        var read = new LeaseKeysRead(request.ID, cancelled) { Caller = caller };
        node.Submit(read);
        return read.Answer.WaitAsync(cancelled);
    }

    /// <summary>Returns the remaining whole seconds of a lease; null if it expired.</summary>
    private async Task<long?> RemainingSecondsAsync(long id, CancellationToken cancelled)
    {
        while (true)
        {
            var query = new Query(id);
            node.Submit(query);
            var (lease, age) = await query.Answer.WaitAsync(cancelled).ConfigureAwait(false);
            if (lease.State != LeaseState.Pending)
            {
                return lease.State == LeaseState.Gone ? null : lease.SecondsLeft(age);
            }
            await Task.Delay(RetryDelay, time, cancelled).ConfigureAwait(false);
        }
    }

    private sealed class Query(long id) : LeaseRequest([id], renews: false)
    {
        private readonly TaskCompletionSource<(LeaseAnswer, TimeSpan)> _end =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(LeaseAnswer Lease, TimeSpan Age)> Answer => _end.Task;

        public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age) =>
            _end.SetResult((leases[0], age));

        public override void Fail(Failure failure) => _end.SetException(
            new CallRefusedException(EtcdErrors.Of(failure)));
    }
}
