using Synod.Paxos;
using Synod.Protocol.Etcd;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Locks;

/// <summary>A lease as its client knows it. The client renews it until it drops it.</summary>
internal sealed class ClientLease(long id, MemberCalls calls, Scheduler scheduler)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    public long Id => id;

    /// <summary>The cluster has promised that the lease lives until then, unless its client revokes it.</summary>
    public Instant PromisedUntil { get; private set; }

    /// <summary>Whether the client no longer uses the lease, or has learnt of its end.</summary>
    public bool IsDropped { get; private set; }

    public async Task<bool> TryGrantAsync(int seconds)
    {
        var asked = scheduler.Now;
        if (await calls.CallAsync<LeaseGrantResponse>(new LeaseGrantRequest { ID = id, TTL = seconds }) is null)
        {
            return false;
        }
        PromisedUntil = asked + TimeSpan.FromSeconds(seconds);
        scheduler.Start(() => RenewAsync(TimeSpan.FromSeconds(seconds / 3.0)));
        return true;
    }

    /// <summary>The lease then expires, as after a crash of its client.</summary>
    public void Drop() => IsDropped = true;

    public Task RevokeAsync()
    {
        Drop();
        return calls.CallAsync<LeaseRevokeResponse>(new LeaseRevokeRequest { ID = id });
    }

    private async Task RenewAsync(TimeSpan interval)
    {
        await scheduler.DelayAsync(interval);
        while (!IsDropped)
        {
            var asked = scheduler.Now;
            var renewal = await calls.CallAsync<LeaseKeepAliveResponse>(new LeaseKeepAliveRequest { ID = id });
            if (renewal is { TTL: > 0 })
            {
                var until = asked + TimeSpan.FromSeconds(renewal.TTL);
                PromisedUntil = until > PromisedUntil ? until : PromisedUntil;
            }
            else if (renewal is not null)
            {
                Drop();
            }
            await scheduler.DelayAsync(renewal is null ? RetryAfter : interval);
        }
    }
}
