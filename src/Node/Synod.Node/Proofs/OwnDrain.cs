using Synod.Engine.Proofs;
using Synod.Node.Checkup;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>The end of a drain, or of its undoing. The numbers are on the wire.</summary>
internal enum DrainResult : byte
{
    Done = 1,

    /// <summary>The other members have not proved that they can serve alone.</summary>
    Needed = 2,

    /// <summary>A store has found no other leader.</summary>
    StillLeads = 3,

    /// <summary>The member has not answered, so the result is unknown.</summary>
    Silent = 4,

    /// <summary>The member is not connected, and was not asked.</summary>
    Down = 6,

    /// <summary>Its files would keep it out of the cluster after a stop. It is sent only behind the gate.</summary>
    CannotReturn = 7,
}

/// <summary>Drains this node (decision 0090). Its calls must not overlap.</summary>
internal sealed class OwnDrain(
    StoreContext context, HostedStores stores, NodeProofs proofs, NodeHealth health, NodeCheckup checkup)
{
    private const int AttemptsMax = 4;
    private const int PauseMillisecondsMax = 1000;

    /// <summary>A successor that has just stalled is passed over for five election timeouts.</summary>
    private const int TransferTimeoutsMax = 10;

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(20);

    private readonly Machine _machine = context.Machine;
    private readonly ProofLinks _links = context.Links.Proofs;
    private readonly NodeId _self = context.Directory.Record.Node;

    /// <summary>The time for the transfers, and for the usual number of rounds with missing proofs.</summary>
    public TimeSpan TimeMax => TransferTimeMax + (4 * AttemptsMax * Proof.StepTimeMax);

    private TimeSpan TransferTimeMax => TransferTimeoutsMax * context.Settings.ElectionTimeout;

    private bool IsDrained => _links.Standings.Of(_self).IsDrained;

    /// <summary>A failure leaves an earlier drain in force, because its operator may rely on it.</summary>
    public async Task<DrainResult> RunAsync(bool isUndo, CancellationToken stop)
    {
        if (isUndo)
        {
            Set(isDrained: false);
            return DrainResult.Done;
        }
        var wasDrained = IsDrained;
        var result = await DrainAsync(stop);
        Set(wasDrained || result == DrainResult.Done);
        return result;
    }

    private async Task<DrainResult> DrainAsync(CancellationToken stop)
    {
        if (!await checkup.CouldReturnAsync())
        {
            return context.Board.Gate.IsOpen ? DrainResult.CannotReturn : DrainResult.Needed;
        }
        if (!await ClaimAsync(stop))
        {
            return DrainResult.Needed;
        }
        _links.Standings.CountDrain();
        Set(isDrained: true);
        // The sentinels learn of it in this time.
        await _machine.DelayAsync(context.Settings.ElectionTimeout * 0.75, stop);
        var end = _machine.Now + TransferTimeMax;
        while (stores.All.Any(store => store.Work.Leader is { } leader && (leader == _self || leader == NodeId.None)))
        {
            if (_machine.Now >= end)
            {
                return DrainResult.StillLeads;
            }
            await _machine.DelayAsync(PollEvery, stop);
        }
        return await ClaimAsync(stop) ? DrainResult.Done : DrainResult.Needed;
    }

    /// <summary>
    /// The node marks its own proofs before it asks for the others. So of two members that try at once, at least one
    /// sees the mark of the other. If both do, a random pause decides.
    /// </summary>
    private async Task<bool> ClaimAsync(CancellationToken stop)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            _links.Standings.MayStop = true;
            if (health.CanSpareSelf(await NextVerdictAsync(stop)))
            {
                return true;
            }
            _links.Standings.MayStop = IsDrained;
            var pause = (long)(_machine.NextRandom() % PauseMillisecondsMax);
            await _machine.DelayAsync(TimeSpan.FromMilliseconds(pause), stop);
        }
        return false;
    }

    /// <summary>A running round can have older answers. Learners count, because they can hold shares.</summary>
    private async Task<MemberVerdict> NextVerdictAsync(CancellationToken stop)
    {
        for (var begun = _machine.Now; ; await _machine.DelayAsync(PollEvery, stop))
        {
            if (proofs.Last is { } verdict && verdict.AskedAt > begun)
            {
                return verdict;
            }
            proofs.Ask();
            foreach (var share in health.Content?.Shares ?? [])
            {
                proofs.Ask(new NodeId(share.Number));
            }
        }
    }

    private void Set(bool isDrained)
    {
        _links.Standings.MayStop = isDrained;
        if (isDrained == IsDrained)
        {
            return;
        }
        _links.Standings.Set(_self, _links.Standings.Of(_self) with { IsDrained = isDrained });
        _links.SendStanding();
        if (isDrained)
        {
            context.Setup.Log.DrainBegun();
        }
        else
        {
            context.Setup.Log.DrainEnded();
        }
    }
}
