using System.Text;
using Synod.Coordination;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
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
        var mode = LockMode.Exclusive;
        var isShared = request.Count > 2 && request[2].Span.SequenceEqual("shared"u8);
        if (isShared)
        {
            mode = LockMode.Shared;
        }
        else if (request.TryNumber(2, 1, out var holders) && holders is > 0 and <= int.MaxValue)
        {
            mode = new LockMode((int)holders);
        }
        else
        {
            request.NotDone(Reasons.BadRequest, "the third argument must be 'shared' or the most holders");
            return;
        }
        Start(request, lease => AcquireAsync(request, lease, mode, mode.Value, changesValue: false));
    }

    private void Campaign(Request request)
    {
        if (QueueKeys.IsMark(request[2].Span))
        {
            request.NotDone(Reasons.BadRequest, QueueKeys.MarkRefusal);
            return;
        }
        Start(request, lease => AcquireAsync(request, lease, LockMode.Exclusive, request[2], changesValue: true));
    }

    private void Unlock(Request request) => Start(request, lease =>
    {
        calls.Change(request, writer => writer.DeleteRange(
            new DeleteOperation { Key = QueueKeys.KeyOf(request[0].Span, lease) }));
        return Task.CompletedTask;
    });

    private void Leader(Request request)
    {
        if (request.TryNumber(1, -1, out var known))
        {
            _ = RunAsync(request, ObserveAsync(request, known));
        }
        else
        {
            request.NotDone(Reasons.BadRequest, "the version must be a number");
        }
    }

    private static void Start(Request request, Func<long, Task> work)
    {
        if (request.TryNumber(1, 0, out var lease) && lease > 0)
        {
            _ = RunAsync(request, work(lease));
        }
        else
        {
            request.NotDone(Reasons.BadRequest, "the lease must be a number; the command grant creates one");
        }
    }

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
                request, QueuePlace.RangeOf(request[0].Span),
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
            writer.Compare(new Comparison
            {
                Key = place.Key.Span,
                Target = ComparisonTarget.CreateRevision,
                Result = ComparisonResult.Equal,
                Number = place.Token,
            });
            if (!isRight)
            {
                writer.Put(new PutOperation { Key = place.Key.Span, Value = value.Span, Lease = lease });
            }
        },
        request);

    private async Task ObserveAsync(Request request, long known)
    {
        var since = time.GetTimestamp();
        while (true)
        {
            var (owner, revision) = await calls.ReadAsync(
                request, QueuePlace.RangeOf(request[0].Span),
                store => (QueuePlace.OwnerOf(store, request[0].Span), store.CurrentRevision)).ConfigureAwait(false);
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
                request.Caller, QueuePlace.RangeOf(request[0].Span), revision, deletesOnly: false, left, time)
                .ConfigureAwait(false);
        }
    }
}
