using Google.Protobuf;
using Synod.Protocol.Etcd;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Locks;

/// <summary>
/// The requests of the mutex and the election in etcd's client libraries. They take over an existing key of their lease
/// without a write. It polls where the libraries watch.
/// </summary>
internal sealed class ClientMutex(MemberCalls calls, Scheduler scheduler, ByteString key, long lease)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(30);

    /// <summary>After its wait, the mutex checks that its key exists. The election checks nothing.</summary>
    public bool IsElection { get; init; }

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
        return IsElection || await calls.CallAsync<RangeResponse>(new RangeRequest { Key = key }) is { Kvs: [_] }
            ? mine
            : null;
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
