using Synod.Coordination;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>Leases: keys that are deleted when their client is gone.</summary>
internal sealed class LeaseCommands(StoreCalls calls, TimeProvider time)
{
    private const int RetriesMax = 24;

    public IEnumerable<Command> All =>
    [
        new("grant", ", seconds to live", 1, 1, Grant),
        new("keep", ", lease", 1, 1, request => _ = KeepAsync(request, LeaseIn(request))),
        new("revoke", ", lease", 1, 1, Revoke),
    ];

    private void Grant(Request request)
    {
        var seconds = request.Number(0, "the time to live must be a number of seconds", least: 1);
        // A random id, as in etcd's API. After a collision the grant fails because the lease exists.
        var id = Random.Shared.NextInt64(QueueKeys.ChosenLeaseMin, long.MaxValue);
        calls.Change(request, writer => writer.LeaseGrant(new LeaseGrant(id, seconds)));
    }

    private async Task KeepAsync(Request request, long lease)
    {
        if (!calls.Node.Access.RightsOf(request.Caller).MayWriteAll
            && await calls.Node.AuthorizeRenewalAsync(request.Caller, lease).ConfigureAwait(false) is { } refusal)
        {
            request.Fail(refusal);
            return;
        }
        calls.Node.Submit(new Renewal(calls.Node, time, request, lease, 0));
    }

    private void Revoke(Request request)
    {
        var lease = LeaseIn(request);
        calls.Change(request, writer => writer.LeaseRevoke(lease));
    }

    private static long LeaseIn(Request request) => request.Number(0, "the lease must be a number", least: 1);

    private sealed class Renewal(INode node, TimeProvider time, Request request, long lease, int retries)
        : LeaseRequest([lease], renews: true)
    {
        public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age)
        {
            var seconds = leases[0].SecondsLeft(age);
            if (leases[0].State == LeaseState.Gone)
            {
                request.NotDone(Reasons.NoLease, "the lease does not exist or has expired");
            }
            else if (leases[0].State == LeaseState.Alive && seconds > 0)
            {
                request.Done(seconds);
            }
            else if (retries == RetriesMax)
            {
                request.NotDone(Reasons.Retry, "the leader cannot renew the lease yet");
            }
            else
            {
                _ = RetryAsync();
            }
        }

        public override void Fail(Failure failure) => request.Fail(failure);

        private async Task RetryAsync()
        {
            await Task.Delay(RetryDelay(retries), time).ConfigureAwait(false);
            node.Submit(new Renewal(node, time, request, lease, retries + 1));
        }
    }
}
