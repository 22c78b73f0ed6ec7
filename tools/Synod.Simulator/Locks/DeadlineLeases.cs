using Synod.KeyValue.Commands;
using Synod.Protocol.Etcd;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Locks;

/// <summary>
/// Clients that take a lease and fall silent. Each renews once, just when the leader proposes a checkpoint or the
/// expiry of its lease. The judge of leases holds the answer against the end of the lease.
/// </summary>
internal sealed class DeadlineLeases
{
    private readonly LockWorld _world;
    private readonly Chance _chance;
    private readonly MemberCalls _calls;
    private readonly DeadlineFaults _faults;

    /// <summary>For each lease that was not renewed, whether a leader has proposed a checkpoint of it.</summary>
    private readonly Dictionary<long, bool> _silent = [];

    public DeadlineLeases(LockWorld world, Chance chance)
    {
        _world = world;
        _chance = chance;
        _calls = new MemberCalls(world, chance.Fork());
        _faults = new DeadlineFaults(world.World, chance.Fork(), Proposed);
    }

    private Scheduler Scheduler => _world.World.Scheduler;

    public async Task RunAsync()
    {
        while (!_world.World.IsHealed)
        {
            var id = _world.World.Judges.Leases.NextId();
            _silent.Add(id, false);
            var grant = new LeaseGrantRequest { ID = id, TTL = _chance.Between(2, 3) };
            await _calls.CallAsync<LeaseGrantResponse>(grant);
            await Scheduler.DelayAsync(_chance.Milliseconds(100, 600));
        }
    }

    private void Proposed(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        var kind = reader.Begin();
        if (kind is not (CommandKind.LeaseCheckpoint or CommandKind.LeaseExpire) || _world.World.IsHealed)
        {
            return;
        }
        reader.LeaseLeader();
        reader.Slot();
        for (var left = reader.LeaseCount(); left > 0; left--)
        {
            var id = kind == CommandKind.LeaseExpire ? reader.LeaseId() : reader.LeaseTimeLeft().Id;
            if (!_silent.Remove(id, out var hadCheckpoint))
            {
                continue;
            }
            if (kind == CommandKind.LeaseCheckpoint && (hadCheckpoint || !_chance.OneIn(3)))
            {
                _silent.Add(id, true);
                continue;
            }
            _world.Reach(kind == CommandKind.LeaseCheckpoint ? LockSituation.RenewalDuringCheckpoint
                : hadCheckpoint ? LockSituation.RenewalDuringExpiry
                : LockSituation.RenewalDuringSuddenExpiry);
            _faults.DelayVerdict();
            Scheduler.Start(() => RenewAsync(id));
        }
    }

    private async Task RenewAsync(long id)
    {
        var asked = Scheduler.Now;
        if (await _calls.CallAsync<LeaseKeepAliveResponse>(new LeaseKeepAliveRequest { ID = id }) is { TTL: > 0 } kept)
        {
            _world.World.Judges.Leases.Alive(id, kept.TTL, asked);
        }
    }
}
