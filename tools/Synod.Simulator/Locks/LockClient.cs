using Google.Protobuf;
using Synod.Protocol.Etcd;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Locks;

/// <summary>
/// A client that takes the lock again and again. After a failed attempt it tries with the same lease at any member, by
/// Lock, by Campaign, or with the mutex or the election of etcd's libraries.
/// </summary>
internal sealed class LockClient
{
    private static readonly ByteString Name = ByteString.CopyFromUtf8(LockWorld.Name);

    private readonly LockWorld _world;
    private readonly Chance _chance;
    private readonly MemberCalls _calls;
    private ClientLease _lease = null!;
    private Hold? _hold;

    public LockClient(LockWorld world, Chance chance)
    {
        _world = world;
        _chance = chance;
        _calls = new MemberCalls(world, chance.Fork()) { OnCancellation = Cancelled };
    }

    /// <summary>Whether the client has had the lock after the faults, and has ended.</summary>
    public bool HasEnded { get; private set; }

    private Scheduler Scheduler => _world.World.Scheduler;

    private ByteString Key => ByteString.CopyFromUtf8($"{LockWorld.Name}/{_lease.Id:x}");

    public async Task RunAsync()
    {
        var hadLastTurn = false;
        for (var failures = 0; !hadLastTurn;)
        {
            if (_lease is not { IsDropped: false })
            {
                await GrantAsync();
                failures = 0;
            }
            var isLast = _world.World.IsHealed;
            if (await TryAcquireAsync(isLast) is { } hold)
            {
                await HoldAsync(hold, isRetry: failures > 0);
                await Scheduler.DelayAsync(_chance.Milliseconds(0, 100));
                hadLastTurn = isLast;
                failures = 0;
                continue;
            }
            failures++;
            if (_chance.OneIn(12))
            {
                await _lease.RevokeAsync();
            }
            await Scheduler.DelayAsync(_chance.Milliseconds(0, failures < 4 ? 1 : 100));
        }
        await _lease.RevokeAsync();
        HasEnded = true;
    }

    private async Task GrantAsync()
    {
        do
        {
            await Scheduler.DelayAsync(_chance.Milliseconds(0, 50));
            _lease = new ClientLease(_world.NextLeaseId(), _calls, Scheduler);
        }
        while (!await _lease.TryGrantAsync(_chance.Between(2, 3)));
    }

    /// <summary>A patient call has no deadline, so its client hangs after a lost wake-up.</summary>
    private async Task<Hold?> TryAcquireAsync(bool isPatient)
    {
        var limit = _chance.Milliseconds(1, _chance.OneIn(2) ? 40 : 400);
        var patience = isPatient || _chance.OneIn(10) ? Timeout.InfiniteTimeSpan : limit;
        switch (_chance.Below(isPatient ? 2 : 3))
        {
            case 0:
                var request = new LockRequest { Name = Name, Lease = _lease.Id };
                return await _calls.CallAsync<LockResponse>(request, patience) is { } locked
                    ? new Hold(_lease, Scheduler.Now, new UnlockRequest { Key = locked.Key })
                    : null;
            case 1:
                var value = ByteString.CopyFromUtf8($"leader {_chance.Below(2)}");
                var campaign = new CampaignRequest { Name = Name, Lease = _lease.Id, Value = value };
                return await _calls.CallAsync<CampaignResponse>(campaign, patience) is { Leader: var leader }
                    ? new Hold(_lease, Scheduler.Now, new ResignRequest { Leader = leader }) { Token = leader.Rev }
                    : null;
            default:
                var mutex = new ClientMutex(_calls, Scheduler, Key, _lease.Id) { IsElection = _chance.OneIn(2) };
                return await mutex.TryLockAsync(limit) is { } token
                    ? new Hold(_lease, Scheduler.Now, new DeleteRangeRequest { Key = Key })
                    {
                        Token = token,
                        HasTakenOver = mutex.HasTakenOver,
                    }
                    : null;
        }
    }

    private async Task HoldAsync(Hold hold, bool isRetry)
    {
        _hold = hold;
        _world.Holds.Add(hold);
        if (isRetry)
        {
            _world.Reach(LockSituation.RetryGetsLock);
        }
        if (hold.Token is null && await _calls.CallAsync<RangeResponse>(new RangeRequest { Key = Key }) is { } own)
        {
            hold.Token = own.Kvs.FirstOrDefault()?.CreateRevision;
        }
        if (!_world.World.IsHealed && _chance.OneIn(40))
        {
            // The client relies on the lock for as long as its lease was promised.
            _lease.Drop();
            _hold = null;
            return;
        }
        await Scheduler.DelayAsync(_chance.Milliseconds(0, _chance.OneIn(hold.HasTakenOver ? 2 : 8) ? 400 : 20));
        hold.ReleasedAt = Scheduler.Now;
        _hold = null;
        // A release without an answer can still happen, and would then end a later hold of the same lease.
        if (await _calls.CallAsync<UnlockResponse>(hold.Release) is null)
        {
            await _lease.RevokeAsync();
        }
    }

    private void Cancelled()
    {
        if (_hold is not null)
        {
            _world.Reach(_hold.HasTakenOver ? LockSituation.CancelledUnderMutex : LockSituation.CancelledUnderRetry);
        }
    }
}
