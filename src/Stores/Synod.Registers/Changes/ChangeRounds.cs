using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Expiry;
using Synod.Registers.Membership;
using Synod.Registers.Queues;
using Synod.Registers.Requests;

namespace Synod.Registers.Changes;

/// <summary>
/// Proposes all changes of this node. Each register has one round at a time. This class passes requests, answers and
/// timers on to <see cref="RoundTable"/>, <see cref="RoundPhases"/> and <see cref="RoundTimeouts"/>.
/// </summary>
internal sealed class ChangeRounds
{
    private readonly RegisterContext _context;
    private readonly ChangeApplication _application;
    private readonly ChangeEndings _endings;
    private readonly KeyTurns _turns;
    private readonly RoundTable _table;
    private readonly ChangeForwarding _forwarding;
    private readonly RoundKinds _kinds;
    private readonly RoundPhases _phases;
    private readonly RoundTimeouts _timeouts;
    private readonly WholeValues _wholeValues;
    private readonly Action<KeyProposer> _continue;

    /// <summary>Whether the last turn has left rounds that were due. Only the end of its slice does.</summary>
    private bool _hasBacklog;

    public ChangeRounds(RegisterContext context, ChangeApplication application)
    {
        _endings = new ChangeEndings(context, application);
        _context = context;
        _application = application;
        _turns = new KeyTurns(context);
        _table = new RoundTable(context, _turns);
        _forwarding = new ChangeForwarding(context, application, _endings);
        _kinds = new RoundKinds(context, application);
        _phases = new RoundPhases(context, _table, application, _forwarding, _endings, _kinds, _turns);
        _timeouts = new RoundTimeouts(context, _table, _phases, _forwarding, _endings, _kinds);
        _wholeValues = new WholeValues(context, _table);
        _continue = _timeouts.Continue;
    }

    /// <summary>The number of registers with a change in progress.</summary>
    public int Count => _table.Attempts.Count;

    /// <inheritdoc cref="RepairRound.AverageBytes"/>
    public double RepairBytes => _kinds.Repair.AverageBytes;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => _hasBacklog ? _context.Now : _table.Attempts.NextDue;

    /// <summary>Whether this node has an unfinished change of a register.</summary>
    public bool Contains(ReadOnlySpan<byte> key, ulong hash) => _table.Find(key, hash) is not null;

    /// <summary>Adds a change, a read or an expiry that waits for a round of a register.</summary>
    public void Add(ReadOnlyMemory<byte> key, ulong hash, in PendingChange change) => _table.Add(key, hash, change);

    /// <summary>
    /// What this node had accepted before it sent the Prepare. A peer omits the value from its promise if it is the
    /// same.
    /// </summary>
    public RegisterState KnownOf(ulong ticket) => _table.Find(ticket)?.Known ?? default;

    /// <summary>The ages that an attempt collects; null if it has ended.</summary>
    public AgeReports? AgesOf(ulong ticket) => _table.Find(ticket)?.Ages;

    /// <summary>Continues a round that waits for ages, if it has enough of them.</summary>
    public void AgeArrived(ulong ticket)
    {
        if (_table.Find(ticket) is { Stage: Stage.Prepared } key)
        {
            _phases.ProposeOrAwaitAges(key);
        }
    }

    /// <summary>Takes the answer of an acceptor.</summary>
    /// <returns>False if the answer is invalid, because no correct acceptor sends it.</returns>
    public bool TryTake(ulong ticket, in Reply reply) => _phases.TryTake(ticket, reply);

    /// <summary>Takes the horizon of a peer that lacks the register, before its promise.</summary>
    public void TakeHorizon(ulong ticket, Ballot ballot, ulong horizon)
    {
        if (_table.Find(ticket) is { } key && key.Proposer.Ballot == ballot)
        {
            key.Horizon = Math.Max(key.Horizon, horizon);
        }
    }

    /// <summary>Takes the promise of a peer for a conditional Accept.</summary>
    public void TakeConditionHolds(ulong ticket, Ballot ballot)
    {
        if (_table.Find(ticket) is { } key && key.Proposer.Ballot == ballot)
        {
            _phases.RemoveCondition(key);
        }
    }

    /// <inheritdoc cref="KeyTurns.TakeGrant"/>
    public void TakeGrant(NodeId from, ReadOnlySpan<byte> key, Ballot promised)
    {
        var proposer = _table.Find(key, KeyHash.Of(key));
        if (_turns.TakeGrant(from, key, proposer, promised))
        {
            _table.Queue(proposer!);
        }
    }

    /// <summary>A peer has ended the turn that this node has granted.</summary>
    public void EndYield(NodeId from, ReadOnlySpan<byte> key)
    {
        if (_table.Find(key, KeyHash.Of(key)) is { Stage: Stage.Yielding } proposer && proposer.Awaited == from)
        {
            // The entry of the turn can have timed out.
            if (proposer.Pending is [{ Wish: PeerWish.Turn } first, ..] && first.Id.Node == from)
            {
                proposer.RemoveAt(0);
            }

            _table.Proceed(proposer);
        }
    }

    /// <summary>Answers a peer that lacks the base for the Accept of a ballot.</summary>
    public void SendWhole(NodeId to, ReadOnlySpan<byte> key, Ballot missed) => _wholeValues.Send(to, key, missed);

    /// <summary>Answers a peer that lacks the base for a forwarded change.</summary>
    public void ForwardWhole(NodeId to, ReadOnlySpan<byte> key, ulong sequence)
    {
        if (_table.Find(key, KeyHash.Of(key)) is { Stage: Stage.Forwarding } proposer && proposer.Awaited == to)
        {
            _forwarding.ForwardWhole(proposer, sequence);
        }
    }

    /// <summary>Takes the outcome of a change that this node has forwarded.</summary>
    public void TakeOutcome(
        NodeId from, ulong ticket, ulong sequence, ChangeStatus status, ReadOnlyMemory<byte> outcome)
    {
        if (_table.Find(ticket) is { Stage: Stage.Forwarding } key && key.Awaited == from
            && _forwarding.TakeOutcome(key, sequence, status, outcome))
        {
            _table.Proceed(key);
        }
    }

    /// <summary>
    /// Stops waiting for a peer that does not answer. This node proposes the changes that it has forwarded to it.
    /// </summary>
    public void TakeBack(NodeId peer) => _table.TakeBack(peer);

    /// <summary>Discards the prepared ballots. The next change of each register begins with phase 1.</summary>
    public void DiscardPrepared() => _phases.DiscardPrepared();

    /// <summary>Continues attempts that are due, and begins rounds until the slice of this turn is over.</summary>
    /// <param name="persistedUpTo">
    /// The last durable record. A reply of this node's acceptor counts only after the record of its state is durable.
    /// </param>
    public void Turn(ulong persistedUpTo)
    {
        _table.Attempts.ContinueDue(_context.Now, _continue);
        do
        {
            while (MayBeginRound() && _table.TakeReady() is { } key)
            {
                if (_context.Slice.IsScarce(_context.Now))
                {
                    LongTransfers.Prolong(_context, key);
                    _endings.GiveUpOverdue(key); // Otherwise the wait would grow with the number of clients.
                }
                _phases.Begin(key, persistedUpTo);
            }
            _phases.TakeOwnReplies(persistedUpTo);
        }
        while (MayBeginRound());
        _hasBacklog = _table.HasReady;
        Check.That(!_hasBacklog || _context.Slice.IsOver());

        bool MayBeginRound() => _table.HasReady && !_context.Slice.IsOver();
    }

    /// <summary>Ends all requests in progress.</summary>
    public void Stop()
    {
        while (_table.Attempts.Count > 0)
        {
            _timeouts.GiveUp(_table.Attempts.Active[0], RegisterFailure.NotServing);
        }
    }

    /// <summary>
    /// Ends all rounds. The requests of clients wait for the next configuration. Nodes that have forwarded changes to this
    /// one take them back.
    /// </summary>
    public void Park(ParkedRequests parked)
    {
        while (_table.Attempts.Count > 0)
        {
            var key = _table.Attempts.Active[0];
            foreach (ref readonly var change in key.Pending)
            {
                if (change.Request is { IsParked: true })
                {
                    parked.Changes.Add((key.Key, key.Hash, change));
                }
            }
            _table.Release(key);
        }
    }
}
