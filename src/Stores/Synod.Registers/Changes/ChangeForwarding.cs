using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Changes;

/// <summary>
/// Sends changes to the owner of their key while several nodes change the key. The owner combines the changes of all
/// nodes in rounds that need one round trip. Otherwise the nodes would outbid each other. A change is
/// forwarded once. If that fails, its own node proposes it with the same number, so that it is applied only once.
/// </summary>
internal sealed class ChangeForwarding(
    RegisterContext context, ChangeApplication application, ChangeEndings endings)
{
    private const int ChangesMax = 128;

    /// <summary>The node in whose queue the pending changes belong.</summary>
    /// <param name="key">The register.</param>
    /// <param name="state">Its state in this node's acceptor, which shows whether other nodes change it.</param>
    public NodeId OwnerOf(KeyProposer key, in RegisterState state)
    {
        var isShared = context.Collisions.Contains(context.Now, key.Hash) || IsUsedByPeer(key, state);
        if (!isShared || key.TurnFrom != NodeId.None || key.IsRepair)
        {
            return context.Self;
        }

        // Two nodes that take each other for the owner must not wait for each other.
        var owner = context.Owners.Of(key.Hash);
        return owner == context.Self || key.HasEntryOf(owner) || IsQuickerWithout(key, owner) ? context.Self : owner;
    }

    /// <summary>Forwards the first changes that wait, if it can. No part of the state's value is kept.</summary>
    public bool TryForward(KeyProposer key, in RegisterState state, NodeId owner)
    {
        var pending = key.Pending;
        if (!application.Records.Keeps(state.AcceptedValue, pending[0].Id))
        {
            return false; // The other node would decline it.
        }
        if (context.Watches.HasOlder(key.Hash, context.Horizons.Rises))
        {
            return false; // Only a round of this node shows the watch that its register can have been removed.
        }
        var forgetBelow = ChangeRecords.OldestOwn(pending);
        var count = 0;
        while (count < pending.Length && count < ChangesMax && pending[count] is
            { IsChange: true, Request: not (null or StepRequest { StaysHere: true }), WasForwarded: false })
        {
            ref var change = ref pending[count++];
            (change.WasForwarded, change.AwaitsOutcome, change.MayHaveHappened) = (true, true, true);
            // A quorum has promised the accepted ballot, so no lower one can choose the change.
            change.FirstRound = Math.Min(change.FirstRound ?? ulong.MaxValue, state.AcceptedBallot.Round);
            // A step or a compare-and-set can contain the whole next payload. Only a lone change travels as a patch,
            // because later ones would overtake it if the peer lacked the base.
            var patch = pending.Length == 1
                ? context.PatchOf(change.Change.Span, state.AcceptedBallot, state.AcceptedValue)
                : null;
            Send(key, owner, change, forgetBelow, patch);
        }
        if (count == 0)
        {
            return false;
        }
        foreach (ref var later in pending[count..])
        {
            later.AwaitsOutcome = false; // If it was forwarded before, this node has taken it back.
        }
        context.Counters.Forwarded += count;
        key.Await(Stage.Forwarding, owner, context.Now);
        return true;
    }

    /// <summary>Whether to wait longer for a peer. A slow one and this node would outbid each other.</summary>
    public bool IsWorthWaiting(KeyProposer key) => !IsQuickerWithout(key, key.Awaited)
        && (MayMoveLongValue(key) || !context.Silence.HasFailed(key.Awaited, key.WaitsSince));

    /// <summary>Repeats a change that was forwarded as a patch, because the peer lacks the base.</summary>
    public void ForwardWhole(KeyProposer key, ulong sequence)
    {
        if (key.Pending is [{ AwaitsOutcome: true } change, ..] && change.Id.Sequence == sequence)
        {
            context.Counters.BasesMissed++;
            key.WaitsSince = context.Now;
            Send(key, key.Awaited, change, ChangeRecords.OldestOwn(key.Pending), patch: null);
        }
    }

    /// <summary>Takes the outcome of a forwarded change.</summary>
    /// <returns>Whether it was the last outcome that this node waits for.</returns>
    public bool TakeOutcome(KeyProposer key, ulong sequence, ChangeStatus status, ReadOnlyMemory<byte> outcome)
    {
        for (var place = 0; place < key.Pending.Length; place++)
        {
            ref var change = ref key.Pending[place];
            if (change.Id.Sequence != sequence || change.Request is not ChangeRequest request)
            {
                continue;
            }
            change.AwaitsOutcome = false;
            if (status is not (ChangeStatus.Overtaken or ChangeStatus.Declined))
            {
                context.QuorumSeenAt = context.Now;
                var deadline = change.Deadline;
                key.RemoveAt(place);
                endings.End(request, status, outcome, deadline);
            }
            else if (status == ChangeStatus.Overtaken)
            {
                change.Renumber(context.Ballots); // A peer sends this outcome only when its value is chosen.
                RenumberUnsent(key.Pending[(place + 1)..]);
            }
            break;
        }
        return !key.AwaitsOutcomes;
    }

    /// <summary>A new number would overtake the changes behind it, and their new numbers the next ones.</summary>
    private void RenumberUnsent(Span<PendingChange> later)
    {
        for (var i = 0; i < later.Length; i++)
        {
            ref var change = ref later[i];
            if (change is { IsChange: true, Request: not null, FirstRound: null })
            {
                change.Renumber(context.Ballots);
            }
        }
    }

    private void Send(KeyProposer key, NodeId to, in PendingChange change, ulong forgetBelow, Patch? patch)
    {
        var sequence = change.Id.Sequence;
        var waited = context.IsGateOpen() ? context.Now - change.Arrival : TimeSpan.Zero;
        if (patch is null)
        {
            MessageWriter.Forward(
                context.Outbox, key.Ticket, sequence, forgetBelow, key.Key.Span, change.Change.Span, change.IsStep,
                waited);
        }
        else
        {
            MessageWriter.ForwardPatch(
                context.Outbox, key.Ticket, sequence, forgetBelow, key.Key.Span, patch.Value, change.IsStep, waited);
        }
        context.Outbox.Send(to, context.Ballots.Record);
    }

    /// <summary>A long value can cross the link in both phases of a round, and the peer is silent then.</summary>
    private bool MayMoveLongValue(KeyProposer key)
    {
        // A message to the peer needs one round trip, and each phase of its round another one.
        var delay = context.DelayOf(key.Awaited);
        var waited = context.Now - key.WaitsSince - (delay.RoundTrip * 3) - delay.Progress;
        return delay.Progress > TimeSpan.Zero
            && (waited < context.Options.RequestTimeout / 2 || LongTransfers.AreNeeded(context, key));
    }

    /// <summary>
    /// Whether the line to a peer has a backlog, and a short round can pass it with the other voters. Otherwise one far
    /// member that uses a lock would make the near ones wait for its whole backlog.
    /// </summary>
    private bool IsQuickerWithout(KeyProposer key, NodeId peer)
    {
        if (!context.Silence.HasBacklog(peer) || LongTransfers.AreNeeded(context, key))
        {
            return false;
        }
        var (voters, quick) = (context.Configuration.Voters, MemberSet.Empty);
        for (var place = 0; place < voters.Count; place++)
        {
            if (context.Peers.Reachable.Contains(place) && !context.Silence.HasBacklog(voters[place]))
            {
                quick = quick.With(place);
            }
        }
        var quorums = context.Configuration.Quorums;
        return quorums.IsPhase1Quorum(quick) && quorums.IsPhase2Quorum(quick);
    }

    /// <summary>If conditional Accepts are allowed, only a recent change counts, because they are faster.</summary>
    private bool IsUsedByPeer(KeyProposer key, in RegisterState state) =>
        state.Promised.Node != context.Self && context.Configuration.IsVoter(state.Promised.Node)
        && (!context.Peers.AllowConditionalAccepts || context.PeerChanges.Contains(context.Now, key.Hash));
}
