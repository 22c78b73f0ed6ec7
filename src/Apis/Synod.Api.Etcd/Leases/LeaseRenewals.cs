using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;

namespace Synod.Api.Etcd.Leases;

/// <summary>The result of a renewal.</summary>
/// <param name="Status">The reason of a failure, or OK.</param>
/// <param name="TtlSeconds">The guaranteed remaining seconds when the renewal ended; 0 if the lease expired.</param>
/// <param name="Revision">A revision at which the lease existed, if it is alive.</param>
internal readonly record struct Renewal(GrpcStatus Status, long TtlSeconds, long Revision)
{
    /// <summary>The leader's answer.</summary>
    public LeaseAnswer Lease { get; init; }

    /// <summary>The timestamp from which the age of the leader's answer is measured.</summary>
    public long AskedAt { get; init; }
}

/// <summary>
/// Batches the renewals of all streams. Only one request to the leader runs at a time; renewals that arrive meanwhile
/// share the next one. A hundred thousand leases cost at most a few hundred requests per second.
/// </summary>
internal sealed class LeaseRenewals(INode node, TimeProvider time)
{
    /// <summary>The maximum number of waiting renewals. Further ones are refused.</summary>
    public const int WaitingMax = 128 * 1024;

    private static readonly TimeSpan RenewalTimeout = TimeSpan.FromSeconds(7);

    private readonly Lock _lock = new();
    private readonly Queue<Waiting> _waiting = new();
    private bool _isRequestPending;

    /// <summary>Renews a lease if the caller may use it.</summary>
    public Task<Renewal> RenewAsync(long id, Caller caller) =>
        node.Access.RightsOf(caller).MayWriteAll ? RenewAsync(id) : CheckAndRenewAsync(id, caller);

    /// <summary>Renews a lease.</summary>
    public Task<Renewal> RenewAsync(long id)
    {
        var waiting = new Waiting(id, time.GetTimestamp(), new(TaskCreationOptions.RunContinuationsAsynchronously));
        Add(waiting);
        return waiting.End.Task;
    }

    /// <summary>
    /// Computes the guaranteed remaining seconds from now on. The renewal can have ended earlier, because a stream sends
    /// its responses in the order of the requests.
    /// </summary>
    /// <returns>False if less than a second remains. The lease must then be renewed again before the
    /// response.</returns>
    public bool TryGetSecondsLeft(in Renewal renewal, out long seconds)
    {
        seconds = renewal.Lease.SecondsLeft(time.GetElapsedTime(renewal.AskedAt));
        return seconds > 0 || renewal.Lease.State != LeaseState.Alive;
    }

    private async Task<Renewal> CheckAndRenewAsync(long id, Caller caller) =>
        await node.AuthorizeRenewalAsync(caller, id).ConfigureAwait(false) is { } refusal
            ? new Renewal(EtcdErrors.Of(refusal), 0, 0)
            : await RenewAsync(id).ConfigureAwait(false);

    private void Add(Waiting waiting)
    {
        lock (_lock)
        {
            if (_waiting.Count >= WaitingMax)
            {
                waiting.End.SetResult(new Renewal(EtcdErrors.TooManyRequests, 0, 0));
                return;
            }
            _waiting.Enqueue(waiting);
            if (_isRequestPending)
            {
                return;
            }
            _isRequestPending = true;
        }
        SubmitNext();
    }

    private void SubmitNext()
    {
        Waiting[] batch;
        lock (_lock)
        {
            _isRequestPending = _waiting.Count > 0;
            if (!_isRequestPending)
            {
                return;
            }
            batch = new Waiting[Math.Min(_waiting.Count, LeaseRequest.IdsMax)];
            for (var i = 0; i < batch.Length; i++)
            {
                batch[i] = _waiting.Dequeue();
            }
        }
        node.Submit(new Batch(this, batch));
    }

    private void End(in Waiting waiting, in LeaseAnswer lease, TimeSpan age, long revision)
    {
        var seconds = lease.SecondsLeft(age);
        if (lease.State == LeaseState.Gone || (lease.State == LeaseState.Alive && seconds > 0))
        {
            var askedAt = time.GetTimestamp() - (long)(age.TotalSeconds * time.TimestampFrequency);
            waiting.End.SetResult(new Renewal(GrpcStatus.Ok, seconds, revision) { Lease = lease, AskedAt = askedAt });
        }
        else if (time.GetElapsedTime(waiting.Since) >= RenewalTimeout)
        {
            waiting.End.SetResult(new Renewal(EtcdErrors.Of(Failure.TimedOut), 0, 0));
        }
        else
        {
            _ = RetryAsync(waiting);
        }
    }

    private async Task RetryAsync(Waiting waiting)
    {
        await Task.Delay(LeaseRequest.RetryDelay(waiting.Retries), time).ConfigureAwait(false);
        Add(waiting with { Retries = waiting.Retries + 1 });
    }

    private readonly record struct Waiting(long Id, long Since, TaskCompletionSource<Renewal> End, int Retries = 0);

    private sealed class Batch(LeaseRenewals renewals, Waiting[] batch)
        : LeaseRequest(Array.ConvertAll(batch, waiting => waiting.Id), renews: true)
    {
        public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age)
        {
            for (var i = 0; i < batch.Length; i++)
            {
                renewals.End(batch[i], leases[i], age, revision);
            }
            renewals.SubmitNext();
        }

        public override void Fail(Failure failure)
        {
            foreach (var waiting in batch)
            {
                waiting.End.SetResult(new Renewal(EtcdErrors.Of(failure), 0, 0));
            }
            renewals.SubmitNext();
        }
    }
}
