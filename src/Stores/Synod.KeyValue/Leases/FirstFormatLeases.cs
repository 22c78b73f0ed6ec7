using Synod.KeyValue.Commands;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Leases;

/// <summary>
/// Executes commands about leases from logs of data directory format 1. In that format the clock was the sum of the
/// times in the decrees, and leases expired by this clock.
/// </summary>
/// <remarks>
/// Members start from snapshots of different slots. So a member can apply a command again whose effect is already part
/// of another member's snapshot. Both must get the same keys, the same revisions and the same effect sum. After the
/// last decree of format 1 no lease ends by this clock. The next leader gives each lease its full time.
/// </remarks>
internal sealed class FirstFormatLeases(KeySpace space, LeaseRunner runner)
{
    private const ulong MicrosecondsPerSecond = 1_000_000;

    /// <summary>The most leases that one command ends. The next command ends the others.</summary>
    private const int ExpiriesPerCommandMax = 4096;

    private readonly LeaseTable _leases = space.Leases;

    /// <summary>The clock in microseconds; null after the last decree of format 1.</summary>
    public ulong? Time { get; set; }

    /// <summary>Grants a lease.</summary>
    public StoreError Grant(in LeaseGrant grant, out long ttlSeconds)
    {
        ttlSeconds = Math.Max(grant.TtlSeconds, LeaseLimits.TtlSecondsMin);
        if (_leases.Find(grant.Id) != 0)
        {
            return StoreError.LeaseExists;
        }
        if (_leases.Count >= LeaseLimits.LeasesMax)
        {
            return StoreError.TooManyLeases;
        }
        var deadline = DeadlineOf(ttlSeconds);
        // Members that start from a snapshot of format 1 do not know the slot, so no member records it.
        _leases.Add(grant.Id, ttlSeconds, Slot.Zero);
        _leases.SetFirstFormatDeadline(_leases.Find(grant.Id), deadline);
        space.AddFirstFormatLeaseEffect(CommandKind.LeaseGrant, grant.Id, (ulong)ttlSeconds, deadline);
        return StoreError.None;
    }

    /// <summary>Revokes a lease and deletes its keys in key order.</summary>
    public StoreError Revoke(long id)
    {
        var number = _leases.Find(id);
        if (number == 0)
        {
            return StoreError.LeaseNotFound;
        }
        End(number, CommandKind.LeaseRevoke);
        return StoreError.None;
    }

    /// <summary>
    /// Renews leases whose deadline has not passed. It has no effect after the last decree of format 1.
    /// </summary>
    public void Renew(ref CommandReader reader)
    {
        for (var left = reader.LeaseCount(); left > 0; left--)
        {
            var id = reader.LeaseId();
            var number = _leases.Find(id);
            if (Time is null || number == 0 || _leases[number].Deadline <= Time)
            {
                continue;
            }
            var deadline = DeadlineOf(_leases[number].TtlSeconds);
            if (deadline != _leases[number].Deadline)
            {
                _leases.SetFirstFormatDeadline(number, deadline);
                space.AddFirstFormatLeaseEffect(CommandKind.FirstFormatRenew, id, 0, deadline);
            }
        }
    }

    /// <summary>
    /// Ends leases whose deadline has passed and is at most the deadline in the command. Each lease ends at its own
    /// revision. It has no effect after the last decree of format 1.
    /// </summary>
    /// <returns>The number of leases that ended.</returns>
    public int Expire(ref CommandReader reader)
    {
        var until = reader.FirstFormatDeadline();
        if (Time is not { } time)
        {
            return 0;
        }
        until = Math.Min(until, time);
        var ended = 0;
        var keys = 0;
        while (_leases.First != 0 && _leases[_leases.First].Deadline <= until
            && ended < ExpiriesPerCommandMax && keys < LeaseLimits.ExpiredKeysPerCommandMax)
        {
            ended++;
            keys += _leases[_leases.First].Keys;
            End(_leases.First, CommandKind.FirstFormatExpire);
            space.Commit();
            space.Begin();
        }
        return ended;
    }

    private void End(uint number, CommandKind why)
    {
        runner.DeleteKeysOf(number);
        space.AddFirstFormatLeaseEffect(why, _leases[number].Id, 0, _leases[number].Deadline);
        _leases.Remove(number);
    }

    private ulong DeadlineOf(long ttlSeconds) => checked(Time!.Value + ((ulong)ttlSeconds * MicrosecondsPerSecond));
}
