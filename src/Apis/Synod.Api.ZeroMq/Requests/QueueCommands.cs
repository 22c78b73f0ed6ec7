using Synod.Coordination;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Outcomes;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>
/// Locks and elections. A request waits only for a short time, and then the client asks again. It keeps its place
/// meanwhile, and may ask another server, because the place is a key in the store.
/// </summary>
internal sealed class QueueCommands(StoreCalls calls, ZeroMqApiOptions options, TimeProvider time)
{
    public IEnumerable<Command> All =>
    [
        new("lock", ", name, lease, [shared, or the most holders]", 2, 3, Lock),
        new("campaign", ", name, lease, value", 3, 3, Campaign),
        new("unlock", ", name, lease", 2, 2, Unlock),
        new("leader", ", name, [known version]", 1, 2, Leader),
    ];

    private void Lock(Request request)
    {
        const string Problem = "the third argument must be 'shared' or the most holders";
        var mode = request[2].Span.SequenceEqual("shared"u8)
            ? LockMode.Shared
            : new LockMode((int)request.Number(2, Problem, absent: 1, least: 1, most: int.MaxValue));
        _ = RunAsync(request, AcquireAsync(request, LeaseIn(request), mode, mode.Value, changesValue: false));
    }

    private void Campaign(Request request)
    {
        var value = QueueKeys.IsMark(request[2].Span)
            ? throw new BadRequestException(QueueKeys.MarkRefusal)
            : request[2];
        _ = RunAsync(request, AcquireAsync(request, LeaseIn(request), LockMode.Exclusive, value, changesValue: true));
    }

    private void Unlock(Request request)
    {
        var key = QueueKeys.KeyOf(request[0].Span, LeaseIn(request));
        calls.Change(request, writer => writer.DeleteRange(new DeleteOperation { Key = key }));
    }

    private void Leader(Request request) =>
        _ = RunAsync(request, ObserveAsync(request, request.Number(1, "the version must be a number", absent: -1)));

    private static long LeaseIn(Request request) =>
        request.Number(1, "the lease must be a number; the command grant creates one", least: 1);

    private static async Task RunAsync(Request request, Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (RequestFailedException e)
        {
            request.Fail(e.Failure);
        }
    }

    private async Task AcquireAsync(
        Request request, long lease, LockMode mode, ReadOnlyMemory<byte> value, bool changesValue)
    {
        var since = time.GetTimestamp();
        var hasEntered = false;
        while (true)
        {
            var (place, revision) = await calls.ReadAsync(
                request, LockQueue.RangeOf(request[0].Span),
                store => (QueuePlace.Read(store, request[0], lease, mode, value), store.CurrentRevision))
                .ConfigureAwait(false);
            if (place.IsData)
            {
                request.NotDone(Reasons.Conflict, QueueKeys.DataRefusal);
                return;
            }
            // A shared holder that became the leader would own the name beside the later shared holders.
            if (place is { Token: > 0, HasValue: false } && (!changesValue || place.IsShared))
            {
                request.NotDone(Reasons.Conflict, "the lease has the lock in another mode; unlock it first");
                return;
            }
            // A request with a session leaves a trace there, also if the client is in the queue already. Otherwise a late
            // copy of the request could enter the queue after the client has left it.
            if (place.Token == 0 || !place.HasValue || (!hasEntered && request.Client is not null))
            {
                if (hasEntered)
                {
                    // An earlier attempt of this request had the place, and the client has left it since. A request that
                    // was delayed must not take the lock again.
                    request.NotDone(Reasons.Waiting, "the client is not in the queue any more; ask again");
                    return;
                }
                hasEntered = true;
                var outcome = await EnterAsync(request, place, lease, value).ConfigureAwait(false);
                if (outcome is ErrorOutcome refused)
                {
                    request.Refuse(refused.Error);
                    return;
                }
                continue;
            }
            if (place.IsOwner)
            {
                var answer = request.BeginDone();
                answer.Number(place.Token);
                answer.Frame(place.Key.Span);
                request.End(answer);
                return;
            }
            var left = options.WaitMax - time.GetElapsedTime(since);
            if (left <= TimeSpan.Zero)
            {
                request.NotDone(Reasons.Waiting, "another client has the lock; ask again to wait longer");
                return;
            }
            await calls.WaitForChangeAsync(request.Caller, place.Blocker, revision, deletesOnly: true, left, time)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Creates the key of a client, or changes its value. It does nothing if the key has changed in the meantime, or is
    /// right already.
    /// </summary>
    private Task<StoreOutcome> EnterAsync(
        Request request, QueuePlace place, long lease, ReadOnlyMemory<byte> value) => calls.ChangeAsync(
        writer =>
        {
            var isRight = place is { Token: > 0, HasValue: true };
            writer.Txn(new TxnShape(1, isRight ? 0 : 1, 0));
            writer.Compare(LockQueue.Fence(place.Key.Span, place.Token));
            if (!isRight)
            {
                writer.Put(new PutOperation { Key = place.Key.Span, Value = value.Span, Lease = lease });
            }
        },
        request.Caller, request.Client);

    private async Task ObserveAsync(Request request, long known)
    {
        var since = time.GetTimestamp();
        while (true)
        {
            var (owner, revision) = await calls.ReadAsync(
                request, LockQueue.RangeOf(request[0].Span),
                store => (LockQueue.OldestCandidate(store, request[0].Span), store.CurrentRevision))
                .ConfigureAwait(false);
            var left = options.WaitMax - time.GetElapsedTime(since);
            if ((owner?.ModRevision ?? 0) != known || left <= TimeSpan.Zero)
            {
                var answer = request.BeginDone();
                answer.Number(owner?.ModRevision ?? 0);
                if (owner is not null)
                {
                    answer.Frame(owner.Value.Span);
                    answer.Number(owner.CreateRevision);
                    answer.Frame(owner.Key.Span);
                }
                request.EndRead(answer);
                return;
            }
            await calls.WaitForChangeAsync(
                request.Caller, LockQueue.RangeOf(request[0].Span), revision, deletesOnly: false, left, time)
                .ConfigureAwait(false);
        }
    }
}
