using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Queues;

namespace Synod.Registers.Changes;

/// <summary>
/// Takes a round through its phases: phase 1, unless its ballot is prepared, then phase 2. With three connected
/// voters, one message usually carries both phases (decision 0010).
/// </summary>
internal sealed class RoundPhases(
    RegisterContext context, RoundTable table, ChangeApplication application, ChangeForwarding forwarding,
    ChangeEndings endings, RoundKinds kinds, KeyTurns turns)
{
    private readonly record struct OwnReply(ulong After, ulong Ticket, Reply Reply);

    /// <summary>The limits of the back-off suit round trips up to this length. It grows with longer ones.</summary>
    private static readonly TimeSpan BackoffRoundTrip = TimeSpan.FromMilliseconds(20);

    private readonly PreparedBallots _prepared = new(context.Self, context.Incarnation);

    // In one queue, a promise that needs no sync would wait behind acceptances.
    private readonly Queue<OwnReply> _ownPromises = new();
    private readonly Queue<OwnReply> _ownAcceptances = new();

    /// <inheritdoc cref="ChangeRounds.DiscardPrepared"/>
    public void DiscardPrepared() => _prepared.Discard();

    /// <inheritdoc cref="ChangeRounds.TryTake"/>
    public bool TryTake(ulong ticket, in Reply reply) =>
        table.Find(ticket) is not { } key || reply.Ballot != key.Proposer.Ballot || TryStep(key, reply);

    /// <summary>Counts the replies of this node's acceptor whose records are durable.</summary>
    public void TakeOwnReplies(ulong persistedUpTo)
    {
        TakeDurable(_ownPromises, persistedUpTo);
        TakeDurable(_ownAcceptances, persistedUpTo);
    }

    /// <summary>Gives up a value that can still be chosen. The next value of the register needs a new ballot.</summary>
    public void Restart(KeyProposer key)
    {
        key.Proposer.Abandon();
        table.Queue(key);
    }

    /// <summary>Begins the next round of a register, unless another node is to act first.</summary>
    public void Begin(KeyProposer key, ulong persistedUpTo)
    {
        context.Memory.Reserve(key, 0);
        var state = context.Acceptor.Peek(key.Key.Span);
        key.Horizon = HorizonRule.OfPromise(state.AcceptedBallot, context.Horizons.State.Own);
        if (turns.TryGrant(key, state.Promised))
        {
            table.Wait(key, context.Silence.CheckEvery);
            return;
        }

        var owner = forwarding.OwnerOf(key, state);
        if (owner != context.Self)
        {
            endings.RefuseLate(key, context.Owners.TimeOfRequest(owner));
        }

        if (key.Pending.Length == 0)
        {
            table.Release(key);
        }
        else if (owner != context.Self && (forwarding.TryForward(key, state, owner) || turns.TryAsk(key, owner)))
        {
            table.Wait(key, context.Silence.CheckEvery);
        }
        else
        {
            BeginOwnRound(key, persistedUpTo);
        }
    }

    private void BeginOwnRound(KeyProposer key, ulong persistedUpTo)
    {
        // The round needs a copy of the value, because the acceptor can take another one before the round ends.
        var state = context.Acceptor.Find(key.Key.Span);
        if (application.Times.NeedsAges(key, state.AcceptedValue))
        {
            Prepare(key, state, persistedUpTo, mayBeConditional: false);
        }
        else if (_prepared.TryTake(key.Hash, state) && key.TurnFrom == NodeId.None)
        {
            context.Counters.RoundsPrepared++;
            key.WasRefused = false;
            key.Proposer.Resume(state.Promised, state.AcceptedBallot, state.AcceptedValue);
            Propose(key);
        }
        else
        {
            // Only the promise of a peer shows whether an empty register was removed without this node.
            Prepare(key, state, persistedUpTo, mayBeConditional: !state.AcceptedBallot.IsNone
                || !(key.HasSentChanges || context.Watches.Contains(key.Hash)));
        }
    }

    private void Prepare(KeyProposer key, in RegisterState state, ulong persistedUpTo, bool mayBeConditional)
    {
        // After a refusal, and when a value is written back, this node's acceptor has probably missed a change.
        var expectsOwnValue = !key.WasRefused && key.Pending[0].IsChange && !context.IsChanging;
        (key.Known, key.Stage, key.WasRefused) = (state, Stage.Preparing, false);
        var prepare = key.Prepare(context.Ballots.Next(Ballot.Max(state.Promised, key.Proposer.HighestRefusal)));
        var promise = context.Acceptor.Step(key.Key.Span, prepare, state.Report(context.Self));
        var record = context.RecordOfPromise(key.Hash);
        if (!mayBeConditional || !expectsOwnValue || !context.Peers.AllowConditionalAccepts || record > persistedUpTo)
        {
            _ownPromises.Enqueue(new OwnReply(record, key.Ticket, promise));
            SendPrepare(key);
        }
        else if (key.Proposer.Step(promise) == Progress.Prepared)
        {
            Propose(key); // With flexible quorums, one promise can be enough.
        }
        else if (key.Proposer.LacksOnePromise && Apply(key) is { } value)
        {
            context.Counters.ConditionalAccepts++;
            context.Memory.Reserve(key, Math.Max(0, value.Length - (state.AcceptedValue?.Length ?? 0)));
            var patch = context.PatchOf(value.Span, key.Proposer.ValueBallot, key.Proposer.Value);
            var (accept, basis) = key.Proposer.ProposeConditionally(value, context.Ballots.Next());
            key.BeginProposing(accept, basis, patch);
            SendAccept(key);
        }
        else
        {
            SendPrepare(key);
        }
    }

    public void ProposeOrAwaitAges(KeyProposer key)
    {
        var patience = application.Times.PatienceForAges(context.Now, key);
        if (patience <= TimeSpan.Zero)
        {
            ProposeWithinSlice(key);
        }
        else if (key.Stage != Stage.Prepared)
        {
            key.Stage = Stage.Prepared;
            table.Wait(key, patience);
        }
    }

    /// <summary>One packet can complete phase 1 of many rounds. Some then propose in a later turn.</summary>
    public void ProposeWithinSlice(KeyProposer key)
    {
        if (context.Slice.IsOver())
        {
            key.Stage = Stage.Prepared;
            table.Wait(key, TimeSpan.Zero);
        }
        else
        {
            Propose(key);
        }
    }

    public void Propose(KeyProposer key)
    {
        var value = Apply(key);
        if (value is not { } next)
        {
            // A quorum has just promised to refuse all lower ballots, and it has no value. So the register is empty,
            // and there is nothing to write. The ballot is not kept: later it would prove nothing about the register.
            MessageWriter.Forget(context.Outbox, key.Key.Span);
            context.Outbox.SendToOthers(after: 0);
            context.Acceptor.ForgetLater(key.Key.Span);
            key.PostponeLateChanges();
            EndRound(key);
            return;
        }
        var kind = kinds.Of(key);
        var patch = context.PatchOf(next.Span, key.Proposer.ValueBallot, key.Proposer.Value);
        var following = kind.ExpectsChange(key) ? context.Ballots.Next() : Ballot.None;
        key.BeginProposing(key.Proposer.Propose(next, following), basis: null, patch);
        SendAccept(key);
        AcceptOwn(key);
    }

    /// <summary>A peer has completed phase 1. Only now may this node's acceptor take a conditional Accept.</summary>
    public void RemoveCondition(KeyProposer key)
    {
        if (key is { Stage: Stage.Proposing, Basis: not null })
        {
            key.Basis = null;
            AcceptOwn(key);
        }
    }

    private Value? Apply(KeyProposer key) =>
        application.Apply(context.Now, key, isContended: context.Collisions.Contains(context.Now, key.Hash));

    private void AcceptOwn(KeyProposer key)
    {
        Check.That(context.Acceptor.TryStep(key.Key.Span, key.Hash, key.Accept, out var reply, patch: key.Patch));
        context.Acceptor.Recent.Add(key.Key.Span, key.Accept.Ballot, key.Accept.Value);
        context.Memory.Reserve(key, 0);
        key.Ages.Accepted(context.Now, key.Key.Span, key.Hash);
        _ownAcceptances.Enqueue(new OwnReply(context.Acceptor.RecordOf(key.Hash), key.Ticket, reply));
    }

    private bool TryStep(KeyProposer key, in Reply reply)
    {
        var proposer = key.Proposer;
        if (reply.Kind == ReplyKind.Promise && proposer.Phase == ProposerPhase.Preparing
            && (reply.AcceptedBallot >= proposer.Ballot || reply.AcceptedBallot.IsNone == reply.AcceptedValue.HasValue
                || (reply.AcceptedBallot == proposer.ValueBallot && reply.AcceptedValue != proposer.Value)))
        {
            return false;
        }
        if (reply.Kind == ReplyKind.Accepted)
        {
            RemoveCondition(key); // The peer's promise may have been lost.
        }
        else if (reply.Kind == ReplyKind.Promise)
        {
            kinds.Of(key).Promised(key, reply);
        }
        else if (!key.IsRepair && HasRival(key))
        {
            context.NoteRefusal(key.Hash, context.Self, reply.Promised);
        }
        switch (proposer.Step(reply))
        {
            case Progress.Prepared:
                kinds.Of(key).Prepared(key);
                ProposeOrAwaitAges(key);
                break;
            case Progress.Chosen:
                context.Counters.Rounds++;
                if (proposer.Phase == ProposerPhase.Prepared)
                {
                    _prepared.Add(key.Hash, proposer.Ballot);
                }
                EndRound(key);
                break;
            case Progress.Refused:
            case Progress.None when reply.Kind == ReplyKind.Nack && IsHopeless(key):
                BackOff(key);
                break;
            case Progress.None when reply.Kind == ReplyKind.Nack && reply.Promised < reply.Ballot
                && key is { Stage: Stage.Proposing, Basis: not null }:
                // This node has missed a change. The other peer would probably refuse for the same reason.
                BackOff(key);
                break;
            case Progress.None when reply.Kind == ReplyKind.Nack && !key.WasRefused:
                key.WasRefused = true;
                table.Wait(key, context.Options.RefusalPatience);
                break;
            default:
                break;
        }
        return true;
    }

    /// <summary>Whether a peer's client uses the key. A repair can cause a refusal too, but it gives way.</summary>
    private bool HasRival(KeyProposer key) =>
        context.PeerChanges.Contains(context.Now, key.Hash) || context.PeerPrepares.Contains(context.Now, key.Hash);

    /// <summary>Whether a refused attempt could only succeed with a peer that is silent or cut off.</summary>
    private bool IsHopeless(KeyProposer key) =>
        key.Stage is Stage.Preparing or Stage.Proposing && !key.Proposer.CanSucceedWith(context.Peers.Answering);

    /// <summary>
    /// Gives the ballot up. The next attempt begins after a random time, because two nodes can both take themselves for
    /// the owner.
    /// </summary>
    public void BackOff(KeyProposer key)
    {
        context.Counters.Refusals++;
        key.WasRefused = true;
        key.Proposer.Abandon();
        key.Stage = Stage.BackingOff;
        turns.End(key);
        var draw = context.Draws.Next();
        var scale = Math.Max(1, context.NearestRoundTrip() / BackoffRoundTrip);
        var pause = (key.Backoff.Next(draw) * scale) + kinds.Of(key).YieldOf(key, draw);
        // Just after an outage of a link, its delays are as long as that outage.
        table.Wait(key, pause < context.Options.RequestTimeout ? pause : context.Options.RequestTimeout);
    }

    /// <summary>Answers the requests of a completed round, and begins the next round.</summary>
    private void EndRound(KeyProposer key)
    {
        context.QuorumSeenAt = context.Now;
        endings.End(key);
        turns.CallNext(key);
        table.Proceed(key);
    }

    private void TakeDurable(Queue<OwnReply> replies, ulong persistedUpTo)
    {
        while (replies.TryPeek(out var own) && own.After <= persistedUpTo)
        {
            replies.Dequeue();
            Check.That(TryTake(own.Ticket, own.Reply));
        }
    }

    private void SendPrepare(KeyProposer key)
    {
        table.Wait(key, context.Options.ResendAfter);
        kinds.Of(key).Prepare(key, isRepeated: false);
    }

    private void SendAccept(KeyProposer key)
    {
        table.Wait(key, context.Options.ResendAfter);
        kinds.Of(key).Accept(key, isRepeated: false);
    }
}
