using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Changes;

/// <summary>
/// Sends changes to the preferred node of their key while several nodes change the key. The preferred node combines the
/// changes of all nodes in rounds that need one round trip. Otherwise the nodes would outbid each other. A change is
/// forwarded once. If that fails, its own node proposes it with the same number, so that it is applied only once.
/// </summary>
internal sealed class ChangeForwarding(
    RegisterContext context, ChangeApplication application, ChangeEndings endings)
{
    private const int ChangesMax = 128;

    /// <summary>Forwards the first changes that wait, if another node should propose them.</summary>
    /// <param name="key">The register.</param>
    /// <param name="state">
    /// Its state in this node's acceptor, which shows whether other nodes change it. No part of the value is kept.
    /// </param>
    public bool TryForward(KeyProposer key, in RegisterState state)
    {
        var isShared = key.WasRefused || IsUsedByPeer(key, state);
        if (!isShared || context.Peers.PreferredFor(key.Hash) is var preferred
            && (preferred == context.Self || IsQuickerWithout(key, preferred)))
        {
            return false;
        }
        var pending = key.Pending;
        if (!application.Keeps(state.AcceptedValue, pending[0].Id))
        {
            return false; // The other node would decline it.
        }
        if (context.Watches.HasOlder(key.Hash, context.Horizons.Rises))
        {
            return false; // Only a round of this node shows the watch that its register can have been removed.
        }
        var forgetBelow = ChangeApplication.OldestOwn(pending);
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
            Send(key, preferred, change, forgetBelow, patch);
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
        (key.Stage, key.InRound) = (Stage.Forwarding, 0);
        (key.ForwardedTo, key.WaitsSince) = (preferred, context.Now);
        return true;
    }

    /// <summary>
    /// Whether to wait longer for outcomes. A node that processes this key sends messages, so a silent node has
    /// probably stopped. If this node took the changes back from a slow node, the two nodes would outbid each other.
    /// </summary>
    public bool IsWorthWaiting(KeyProposer key) => !IsQuickerWithout(key, key.ForwardedTo)
        && (MayMoveLongValue(key, key.ForwardedTo, out var waited) || waited < context.Options.ForwardPatience
            || (waited < context.Options.ForwardPatienceMax
                && context.Now - context.Peers.HeardAt(key.ForwardedTo) < context.Options.ForwardPatience));

    /// <summary>
    /// Whether a refused node lets the round of its rival end first. On a slow link a round takes far longer than a
    /// back-off, so two nodes that cannot forward their changes would outbid each other until both time out.
    /// </summary>
    public bool YieldsToRival(KeyProposer key, in RegisterState state)
    {
        var rival = Ballot.Max(state.Promised, key.Proposer.HighestRefusal).Node;
        return !key.IsRepair && state.AcceptedBallot <= key.Proposer.Ballot
            && context.Peers.IsUp(rival) && context.Peers.IsPreferredToSelf(rival, key.Hash)
            && MayMoveLongValue(key, rival, out _) && !IsQuickerWithout(key, rival);
    }

    /// <summary>
    /// Declines the changes of a peer that has outbid the round for them. That peer has probably taken them back, and
    /// the two nodes would keep outbidding each other for the same changes. Call it between two rounds.
    /// </summary>
    public void ReturnToRival(KeyProposer key)
    {
        var promised = context.Acceptor.Peek(key.Key.Span).Promised;
        if (promised <= key.Proposer.Ballot)
        {
            return;
        }
        foreach (ref readonly var change in key.Pending)
        {
            // A change that has arrived since the Prepare can be newer than the peer's ballot.
            if (change is not { IsChange: true, Request: null, PrecedesPrepare: true }
                || change.Id.Node != promised.Node)
            {
                return;
            }
        }
        foreach (ref readonly var change in key.Pending)
        {
            endings.SendOutcome(change, ChangeStatus.Declined, default);
        }
        key.RemoveFirst(key.Pending.Length);
    }

    /// <summary>Repeats a change that was forwarded as a patch, because the peer lacks the base.</summary>
    public void ForwardWhole(KeyProposer key, ulong sequence)
    {
        if (key.Pending is [{ AwaitsOutcome: true } change, ..] && change.Id.Sequence == sequence)
        {
            context.Counters.BasesMissed++;
            key.WaitsSince = context.Now;
            Send(key, key.ForwardedTo, change, ChangeApplication.OldestOwn(key.Pending), patch: null);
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
        foreach (ref var change in later)
        {
            if (change is { IsChange: true, Request: not null, FirstRound: null })
            {
                change.Renumber(context.Ballots);
            }
        }
    }

    private void Send(KeyProposer key, NodeId to, in PendingChange change, ulong forgetBelow, Patch? patch)
    {
        var sequence = change.Id.Sequence;
        if (patch is null)
        {
            MessageWriter.Forward(
                context.Outbox, key.Ticket, sequence, forgetBelow, key.Key.Span, change.Change.Span, change.IsStep);
        }
        else
        {
            MessageWriter.ForwardPatch(
                context.Outbox, key.Ticket, sequence, forgetBelow, key.Key.Span, patch.Value, change.IsStep);
        }
        context.Outbox.Send(to, context.Ballots.Record);
    }

    /// <summary>A long value can cross the link in both phases of a round, and the peer is silent then.</summary>
    private bool MayMoveLongValue(KeyProposer key, NodeId peer, out TimeSpan waited)
    {
        // A message to the peer needs one round trip, and each phase of its round another one.
        var delay = context.Links.DelayOf(peer, Contracts.PeerLane.Data);
        waited = context.Now - key.WaitsSince - (delay.RoundTrip * 3) - delay.Progress;
        return delay.Progress > TimeSpan.Zero
            && (waited < context.Options.RequestTimeout / 2 || LongTransfers.AreNeeded(context, key));
    }

    /// <summary>
    /// Whether the line to a peer has a backlog, and a short round can pass it with the other voters. Otherwise one far
    /// member that uses a lock would make the near ones wait for its whole backlog.
    /// </summary>
    private bool IsQuickerWithout(KeyProposer key, NodeId peer)
    {
        if (!HasBacklog(peer) || LongTransfers.AreNeeded(context, key))
        {
            return false;
        }
        var (voters, quick) = (context.Configuration.Voters, MemberSet.Empty);
        for (var place = 0; place < voters.Count; place++)
        {
            quick = context.Peers.Reachable.Contains(place) && !HasBacklog(voters[place]) ? quick.With(place) : quick;
        }
        var quorums = context.Configuration.Quorums;
        return quorums.IsPhase1Quorum(quick) && quorums.IsPhase2Quorum(quick);
    }

    private bool HasBacklog(NodeId peer) =>
        context.Links.DelayOf(peer, Contracts.PeerLane.Data).Queued > context.Options.ForwardPatienceMax;

    /// <summary>If conditional Accepts are allowed, only a recent change counts, because they are faster.</summary>
    private bool IsUsedByPeer(KeyProposer key, in RegisterState state) =>
        state.Promised.Node != context.Self && context.Configuration.IsVoter(state.Promised.Node)
        && (!context.Peers.AllowConditionalAccepts || context.PeerChanges.Contains(context.Now, key.Hash));
}
