using Google.Protobuf;
using Synod.Protocol.Etcd;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Locks;

/// <summary>
/// The requests of the mutex in etcd's client libraries. It takes over an existing key of its lease without a write, so
/// a Lock call that has created the key does not notice it. It polls where the libraries watch.
/// </summary>
/// <remarks>
/// After its wait it checks the create revision of its key, where etcd's mutex checks only that the key exists. One
/// cancelled call can delete the waiting key, and another can create it again. That would mislead etcd's mutex.
/// </remarks>
internal sealed class ClientMutex(MemberCalls calls, Scheduler scheduler, ByteString key, long lease)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(30);

    /// <summary>Whether the key existed before the last attempt.</summary>
    public bool HasTakenOver { get; private set; }

    /// <summary>Returns the create revision of the key, or null if the attempt has failed.</summary>
    public async Task<long?> TryLockAsync(TimeSpan patience)
    {
        var end = scheduler.Now + patience;
        var owner = new RequestOp { RequestRange = Queue(RangeRequest.Types.SortOrder.Ascend, 0) };
        var entered = await calls.CallAsync<TxnResponse>(new TxnRequest
        {
            Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Lease = lease } }, owner },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key } }, owner },
        });
        if (entered is null)
        {
            return null;
        }
        HasTakenOver = !entered.Succeeded;
        var mine = HasTakenOver ? entered.Responses[0].ResponseRange.Kvs[0].CreateRevision : entered.Header.Revision;
        if (entered.Responses[1].ResponseRange.Kvs[0].CreateRevision == mine)
        {
            return mine;
        }
        while (await calls.CallAsync<RangeResponse>(Queue(RangeRequest.Types.SortOrder.Descend, mine - 1))
            is not { Kvs.Count: 0 })
        {
            if (scheduler.Now > end)
            {
                return null;
            }
            await scheduler.DelayAsync(PollEvery);
        }
        var own = await calls.CallAsync<RangeResponse>(new RangeRequest { Key = key });
        return own is { Kvs: [var found] } && found.CreateRevision == mine ? mine : null;
    }

    private static RangeRequest Queue(RangeRequest.Types.SortOrder order, long createRevisionMax) => new()
    {
        Key = ByteString.CopyFromUtf8($"{LockWorld.Name}/"),
        RangeEnd = ByteString.CopyFromUtf8($"{LockWorld.Name}0"),
        SortTarget = RangeRequest.Types.SortTarget.Create,
        SortOrder = order,
        MaxCreateRevision = createRevisionMax,
        Limit = 1,
    };
}
