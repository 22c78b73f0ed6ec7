using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Expiry;
using Synod.Registers.Membership;
using Synod.Registers.Messages;

namespace Synod.Registers.Changes;

/// <summary>
/// Proposes all changes of this node. Each register has one round at a time: phase 1, unless its ballot is prepared,
/// then phase 2. With three voters, one message usually carries both phases (decision 0037).
/// </summary>
internal sealed class ChangeRounds
{
    private readonly record struct OwnReply(ulong After, ulong Ticket, Reply Reply);

    private readonly RegisterContext _context;
    private readonly ChangeApplication _application;
    private readonly ChangeForwarding _forwarding;
    private readonly ChangeEndings _endings;
    private readonly PreparedBallots _prepared;
    private readonly RoundSender _sender;
    private readonly AttemptTable<KeyProposer> _attempts;
    private readonly KeyTable<KeyProposer> _keys = new();
    private readonly List<KeyProposer> _ready = [];

    // In one queue, a promise that needs no sync would wait behind acceptances.
    private readonly Queue<OwnReply> _ownPromises = new();
    private readonly Queue<OwnReply> _ownAcceptances = new();
    private readonly Action<KeyProposer> _continue;

    public ChangeRounds(RegisterContext context, ChangeApplication application)
    {
        _context = context;
        _application = application;
        _prepared = new PreparedBallots(context.Self, context.Incarnation);
        _attempts = new AttemptTable<KeyProposer>(
            context.DrawTicket(), () => new KeyProposer(context.Configuration, context.Options, context.Expiries));
        _endings = new ChangeEndings(context, application);
        _forwarding = new ChangeForwarding(context, application, _endings);
        _sender = new RoundSender(context, application);
        _continue = Continue;
    }

    /// <summary>The number of registers with a change in progress.</summary>
    public int Count => _attempts.Count;

    /// <inheritdoc cref="RoundSender.RepairBytes"/>
    public double RepairBytes => _sender.RepairBytes;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => _attempts.NextDue;

    /// <summary>Whether this node has an unfinished change of a register.</summary>
    public bool Contains(ReadOnlySpan<byte> key, ulong hash) => _keys.Find(hash, key) is not null;

    /// <summary>Adds a change, a read or an expiry that waits for a round of a register.</summary>
    public void Add(ReadOnlyMemory<byte> key, ulong hash, in PendingChange change)
    {
        var proposer = _keys.Find(hash, key.Span);
        if (proposer is null)
        {
            proposer = _attempts.Rent();
            proposer.Begin(key, hash);
            _keys.Add(proposer);
        }
        proposer.Add(change);
        if (proposer.Stage == Stage.Idle)
        {
            Queue(proposer);
        }
    }

    /// <summary>
    /// What this node had accepted before it sent the Prepare. A peer omits the value from its promise if it is the
    /// same.
    /// </summary>
    public RegisterState KnownOf(ulong ticket) => _attempts.Find(ticket)?.Known ?? default;

    /// <summary>The ages that an attempt collects; null if it has ended.</summary>
    public AgeReports? AgesOf(ulong ticket) => _attempts.Find(ticket)?.Ages;

    /// <summary>Continues a round that waits for ages, if it has enough of them.</summary>
    public void AgeArrived(ulong ticket)
    {
        if (_attempts.Find(ticket) is { Stage: Stage.AwaitingAges } key)
        {
            ProposeOrAwaitAges(key);
        }
    }

    /// <summary>Takes the answer of an acceptor.</summary>
    /// <returns>False if the answer is invalid, because no correct acceptor sends it.</returns>
    public bool TryTake(ulong ticket, in Reply reply) =>
        _attempts.Find(ticket) is not { } key || reply.Ballot != key.Proposer.Ballot || TryStep(key, reply);

    /// <summary>Takes the horizon of a peer that lacks the register, before its promise.</summary>
    public void TakeHorizon(ulong ticket, Ballot ballot, ulong horizon)
    {
        if (_attempts.Find(ticket) is { } key && key.Proposer.Ballot == ballot)
        {
            key.Horizon = Math.Max(key.Horizon, horizon);
        }
    }

    /// <summary>Takes the promise of a peer for a conditional Accept.</summary>
    public void TakeConditionHolds(ulong ticket, Ballot ballot)
    {
        if (_attempts.Find(ticket) is { } key && key.Proposer.Ballot == ballot)
        {
            RemoveCondition(key);
        }
    }

    /// <summary>Takes the outcome of a change that this node has forwarded.</summary>
    public void TakeOutcome(
        NodeId from, ulong ticket, ulong sequence, ChangeStatus status, ReadOnlyMemory<byte> outcome)
    {
        if (_attempts.Find(ticket) is { Stage: Stage.Forwarding } key && key.ForwardedTo == from
            && _forwarding.TakeOutcome(key, sequence, status, outcome))
        {
            Proceed(key);
        }
    }

    /// <summary>
    /// Takes back the changes that were forwarded to a peer which does not answer. This node proposes them itself.
    /// </summary>
    public void TakeBack(NodeId peer)
    {
        foreach (var key in _attempts.Active)
        {
            if (key.Stage == Stage.Forwarding && key.ForwardedTo == peer)
            {
                Queue(key);
            }
        }
    }

    /// <summary>Discards the prepared ballots. The next change of each register begins with phase 1.</summary>
    public void DiscardPrepared() => _prepared.Discard();

    /// <summary>Continues attempts that are due, and begins all rounds of this turn.</summary>
    /// <param name="persistedUpTo">
    /// The last durable record. A reply of this node's acceptor counts only after the record of its state is durable.
    /// </param>
    public void Turn(ulong persistedUpTo)
    {
        _attempts.ContinueDue(_context.Now, _continue);
        do
        {
            for (var i = 0; i < _ready.Count; i++)
            {
                // An attempt that has ended meanwhile is no longer marked.
                if (_ready[i].IsQueued)
                {
                    _ready[i].IsQueued = false;
                    Begin(_ready[i], persistedUpTo);
                }
            }
            _ready.Clear();
            TakeDurable(_ownPromises, persistedUpTo);
            TakeDurable(_ownAcceptances, persistedUpTo);
        }
        while (_ready.Count > 0);
    }

    /// <summary>Ends all requests in progress.</summary>
    public void Stop()
    {
        while (_attempts.Count > 0)
        {
            GiveUp(_attempts.Active[0], Requests.RegisterFailure.NotServing);
        }
        _ready.Clear();
    }

    /// <summary>
    /// Ends all rounds. The requests of clients wait for the next configuration. Nodes that have forwarded changes to this
    /// one take them back.
    /// </summary>
    public void Park(ParkedRequests parked)
    {
        while (_attempts.Count > 0)
        {
            var key = _attempts.Active[0];
            foreach (ref readonly var change in key.Pending)
            {
                if (change.Request is { IsParked: true })
                {
                    parked.Changes.Add((key.Key, key.Hash, change));
                }
            }
            Release(key);
        }
        _ready.Clear();
    }

    private void Queue(KeyProposer key)
    {
        key.Stage = Stage.Idle;
        if (!key.IsQueued)
        {
            key.IsQueued = true;
            _ready.Add(key);
        }
    }

    private void Begin(KeyProposer key, ulong persistedUpTo)
    {
        _context.Memory.Reserve(key, 0);
        var state = _context.Acceptor.Find(key.Key.Span);
        key.Horizon = state.AcceptedBallot.IsNone ? _context.Horizons.State.Own : 0;
        if (_forwarding.TryForward(key, state))
        {
            _attempts.SetDue(key, _context.Now + _context.Options.ForwardPatience);
        }
        else if (key.WasRefused && _forwarding.YieldsToRival(key, state))
        {
            key.Stage = Stage.BackingOff;
            _attempts.SetDue(key, _context.Now + _context.Options.RefusalPatience);
        }
        else if (_application.NeedsAges(key, state.AcceptedValue))
        {
            Prepare(key, state, persistedUpTo, mayBeConditional: false);
        }
        else if (_prepared.TryTake(key.Hash, state))
        {
            _context.Counters.RoundsPrepared++;
            key.WasRefused = false;
            key.Proposer.Resume(state.Promised, state.AcceptedBallot, state.AcceptedValue);
            Propose(key);
        }
        else
        {
            // Only the promise of a peer shows whether an empty register was removed without this node.
            Prepare(key, state, persistedUpTo, mayBeConditional: !state.AcceptedBallot.IsNone
                || !(key.HasSentChanges || _context.Watches.Contains(key.Hash)));
        }
    }

    private void Prepare(KeyProposer key, in RegisterState state, ulong persistedUpTo, bool mayBeConditional)
    {
        // After a refusal, and when a value is written back, this node's acceptor has probably missed a change.
        var expectsOwnValue = !key.WasRefused && key.Pending[0].IsChange && !_context.IsChanging;
        (key.Known, key.Stage, key.WasRefused) = (state, Stage.Preparing, false);
        var prepare = key.Prepare(_context.Ballots.Next(Ballot.Max(state.Promised, key.Proposer.HighestRefusal)));
        var promise = _context.Acceptor.Step(key.Key.Span, prepare, state.Report(_context.Self));
        var record = _context.RecordOfPromise(key.Hash);
        if (!mayBeConditional || !expectsOwnValue || !_context.Peers.AllowConditionalAccepts || record > persistedUpTo)
        {
            _ownPromises.Enqueue(new OwnReply(record, key.Ticket, promise));
            SendPrepare(key);
        }
        else if (key.Proposer.Step(promise) == Progress.Prepared)
        {
            Propose(key); // With flexible quorums, one promise can be enough.
        }
        else if (key.Proposer.LacksOnePromise && _application.Apply(_context.Now, key) is { } value)
        {
            _context.Counters.ConditionalAccepts++;
            _context.Memory.Reserve(key, Math.Max(0, value.Length - (state.AcceptedValue?.Length ?? 0)));
            var (accept, basis) = key.Proposer.ProposeConditionally(value, _context.Ballots.Next());
            key.BeginProposing(accept, basis);
            SendAccept(key);
        }
        else
        {
            SendPrepare(key);
        }
    }

    private void ProposeOrAwaitAges(KeyProposer key)
    {
        var patience = _application.PatienceForAges(_context.Now, key);
        if (patience <= TimeSpan.Zero)
        {
            Propose(key);
        }
        else if (key.Stage != Stage.AwaitingAges)
        {
            key.Stage = Stage.AwaitingAges;
            _attempts.SetDue(key, _context.Now + patience);
        }
    }

    private void Propose(KeyProposer key)
    {
        var value = _application.Apply(_context.Now, key);
        if (value is not { } next)
        {
            // A quorum has just promised to refuse all lower ballots, and it has no value. So the register is empty,
            // and there is nothing to write. The ballot is not kept: later it would prove nothing about the register.
            MessageWriter.Forget(_context.Outbox, key.Key.Span);
            _context.Outbox.SendToOthers(after: 0);
            _context.Acceptor.ForgetLater(key.Key.Span);
            key.PostponeLateChanges();
            EndRound(key);
            return;
        }
        var known = _sender.KnownBallotOf(key, next);
        key.BeginProposing(key.Proposer.Propose(next, _context.Ballots.Next()), basis: null, known);
        SendAccept(key);
        AcceptOwn(key);
    }

    /// <summary>A peer has completed phase 1. Only now may this node's acceptor take a conditional Accept.</summary>
    private void RemoveCondition(KeyProposer key)
    {
        if (key is { Stage: Stage.Proposing, Basis: not null })
        {
            key.Basis = null;
            AcceptOwn(key);
        }
    }

    private void AcceptOwn(KeyProposer key)
    {
        Check.That(_context.Acceptor.TryStep(key.Key.Span, key.Hash, key.Accept, out var reply));
        _context.Memory.Reserve(key, 0);
        key.Ages.Accepted(_context.Now, key.Key.Span, key.Hash);
        _ownAcceptances.Enqueue(new OwnReply(_context.Acceptor.RecordOf(key.Hash), key.Ticket, reply));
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
        else if (reply.Kind == ReplyKind.Promise && key.Lane == PeerLane.Bulk)
        {
            key.Note(reply);
        }
        switch (proposer.Step(reply))
        {
            case Progress.Prepared:
                if (key.Lane == PeerLane.Bulk)
                {
                    _context.Peers.Prefer(key.Promisers);
                }
                ProposeOrAwaitAges(key);
                break;
            case Progress.Chosen:
                _context.Counters.Rounds++;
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
                _attempts.SetDue(key, _context.Now + _context.Options.RefusalPatience);
                break;
            default:
                break;
        }
        return true;
    }

    /// <summary>Whether a refused attempt could only succeed with a peer whose link is down.</summary>
    private bool IsHopeless(KeyProposer key) =>
        key.Stage is Stage.Preparing or Stage.Proposing && !key.Proposer.CanSucceedWith(_context.Peers.Reachable);

    /// <summary>Gives the ballot up, and tries again with a higher one after a random time.</summary>
    private void BackOff(KeyProposer key)
    {
        _context.Counters.Refusals++;
        key.WasRefused = true;
        key.Proposer.Abandon();
        (key.Stage, key.WaitsSince) = (Stage.BackingOff, _context.Now);
        var draw = _context.Draws.Next();
        _attempts.SetDue(key, _context.Now + key.Backoff.Next(draw) + _sender.YieldOf(key, draw));
    }

    /// <summary>Answers the requests of a completed round, and begins the next round.</summary>
    private void EndRound(KeyProposer key)
    {
        _endings.End(key);
        Proceed(key);
    }

    private void Proceed(KeyProposer key)
    {
        key.Backoff.Reset();
        key.WasRefused = false;
        if (key.Pending.Length > 0)
        {
            Queue(key);
        }
        else
        {
            Release(key);
        }
    }

    private void GiveUp(KeyProposer key, Requests.RegisterFailure failure)
    {
        foreach (ref var change in key.Pending)
        {
            _endings.GiveUp(change, failure);
        }
        Release(key);
    }

    private void Release(KeyProposer key)
    {
        _context.Memory.Reserve(key, 0);
        _keys.Remove(key);
        key.End();
        _attempts.Release(key);
    }

    /// <summary>Continues an attempt that got no answer in time, or whose waiting time is over.</summary>
    private void Continue(KeyProposer key)
    {
        if (_endings.GiveUpOverdue(key) && key.Stage == Stage.Proposing)
        {
            // The proposed value contains a change whose request has timed out. The value can still be chosen, so the
            // next value needs a new ballot.
            key.Proposer.Abandon();
            Queue(key);
        }
        if (key.Pending.Length == 0)
        {
            Release(key);
            return;
        }
        _attempts.SetDue(key, _context.Now + _context.Options.ResendAfter);
        switch (key.Stage)
        {
            case Stage.Preparing or Stage.AwaitingAges or Stage.Proposing when key.WasRefused:
            case Stage.Proposing when key.Basis is not null && !_context.Peers.AllowConditionalAccepts:
                BackOff(key);
                break;
            case Stage.BackingOff when _sender.IsOvertaken(key):
                GiveUp(key, Requests.RegisterFailure.NoQuorum);
                break;
            case Stage.Preparing:
                _sender.Prepare(key, isRepeated: true);
                break;
            case Stage.AwaitingAges:
                Propose(key);
                break;
            case Stage.Proposing:
                _sender.Accept(key, isRepeated: true);
                break;
            case Stage.Forwarding when !key.AwaitsOutcomes:
                Queue(key); // The forwarded changes have timed out.
                break;
            case Stage.Forwarding when _forwarding.IsWorthWaiting(key):
                _attempts.SetDue(key, _context.Now + _context.Options.ForwardPatience);
                break;
            case Stage.Forwarding:
                _context.Peers.MarkSilent(key.ForwardedTo);
                TakeBack(key.ForwardedTo);
                break;
            default:
                Queue(key);
                break;
        }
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
        _attempts.SetDue(key, _context.Now + _context.Options.ResendAfter);
        _sender.Prepare(key, isRepeated: false);
    }

    private void SendAccept(KeyProposer key)
    {
        _attempts.SetDue(key, _context.Now + _context.Options.ResendAfter);
        _sender.Accept(key, isRepeated: false);
    }
}
