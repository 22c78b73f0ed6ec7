using Microsoft.Extensions.Logging;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Node.Logging;
using Synod.Paxos;
using Synod.Registers;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// The turns of the registers' core. Before each one the registers get their voters and their memory. After it the
/// node learns of their progress and their troubles.
/// </summary>
internal sealed class RegisterTurns(
    RegisterNode node, RegisterPlace place, RegisterCopy copy, RegisterShares shares, SharedLinks links, ILogger log)
{
    private bool _isFaultLogged;
    private volatile bool _hasFailed;
    private volatile string? _diskTrouble;

    /// <summary>Null for registers that vote without waiting for other members.</summary>
    public RegisterFounding? Founding { get; init; }

    /// <summary>Whether the registers have stopped because of a fault. Any thread may read it.</summary>
    public bool IsFaulted => _hasFailed || node.Fault is not null;

    /// <summary>Whether the disk takes no records or checkpoints. Any thread may read it.</summary>
    public bool IsDiskFull => _diskTrouble is not null;

    /// <summary>The thread continues after a fault. Otherwise its clients would hang without an error.</summary>
    public Instant Turn(Instant now)
    {
        try
        {
            return _hasFailed ? node.Turn(now) : TurnWithLog(now);
        }
        catch (Exception e) when (!_hasFailed)
        {
            _hasFailed = true;
            log.PumpFaulted(e, place.Name);
            node.Stop();
            links.Close(place.Store.Number);
            return now;
        }
    }

    private Instant FollowVoters(Instant now)
    {
        Founding?.Poll();
        if (Founding is { MayVote: false })
        {
            return now + RegisterFounding.PollEvery;
        }
        return copy.Follow(now);
    }

    private Instant TurnWithLog(Instant now)
    {
        var followAt = FollowVoters(now);
        shares.Apply(node, log);
        var next = node.Turn(now);
        if (node.Membership is { IsComplete: true } complete)
        {
            copy.WrittenUnder = complete.Configuration;
        }
        if (node.Fault is { } fault && !_isFaultLogged)
        {
            _isFaultLogged = true;
            links.Close(place.Store.Number);
            log.RegistersStopped(fault);
        }
        if (node.DiskTrouble != _diskTrouble)
        {
            _diskTrouble = node.DiskTrouble;
            if (_diskTrouble is not null)
            {
                log.RegisterDiskTrouble(_diskTrouble);
            }
        }
        return Instant.Min(next, followAt);
    }
}
