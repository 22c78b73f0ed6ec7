using System.Diagnostics.CodeAnalysis;

namespace Synod.Paxos.Multi;

/// <content>
/// Changes of members. Each configuration is an instance of Paxos of its own, which ends with the decree that names
/// its successor (Lamport, Malkhi, Zhou 2010, "Reconfiguring a State Machine"). The safety argument is in
/// docs/internals/algorithms/changing-the-members.md.
/// </content>
public sealed partial class Replica
{
    /// <summary>Chosen commands may name ballots that this replica has missed. Later ballots must be higher.</summary>
    private const ulong RoundsSkippedByForce = 1_000_000;

    private NodeId _lastLeader;

    /// <summary>
    /// The configuration that follows the chosen prefix; null while the current one continues. If it is set, the host
    /// finishes the turn, carries out its output, and calls <see cref="Reconfigure"/>.
    /// </summary>
    public Configuration? NextConfiguration => _context.Next;

    /// <summary>What the host sends with each message of this turn. It also stores the number with each record.</summary>
    public Sender Sender => new(Self, _context.Place < 0 ? 0 : _context.Incarnation, Configuration.Number);

    /// <summary>Whether a member could vote: it is connected, not far behind, and its disk works.</summary>
    public bool KeepsUp(NodeId member) =>
        Configuration.MemberPlaceOf(member) is var place and >= 0 && _connectivity.KeepsUp(place, ChosenUpTo);

    /// <summary>
    /// Makes an empty replica a node that a later configuration has admitted. It only catches up until it reaches that
    /// configuration, even if an earlier incarnation of it was a voter. After a restart, call this before recovery.
    /// </summary>
    /// <param name="first">The configuration of slot 0.</param>
    /// <param name="incarnation">The incarnation that the cluster has assigned to this node's storage.</param>
    public void Join(Configuration first, uint incarnation)
    {
        Check.That(incarnation != 0 && Promised.IsNone && ChosenUpTo == Slot.Zero);
        _context.Incarnation = incarnation;
        _context.DecreeOfSlotZero = new Decree(DecreeKind.Configuration, first.ToValue());
        Enter(first);
    }

    /// <summary>
    /// Proposes the next configuration. Any change is safe. But the ballots of successive leaders are certain to grow
    /// only if the quorums of both configurations intersect, as majorities do when one voter joins or leaves.
    /// </summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="next">The configuration; its number is one more than the current one.</param>
    /// <param name="output">The turn's output.</param>
    /// <returns>Whether it was taken. Until it is chosen, this leader takes no further proposal.</returns>
    public Proposal ProposeConfiguration(Instant now, Configuration next, ReplicaOutput output)
    {
        _context.Begin(now, output);
        return _leadership.Propose(next);
    }

    /// <summary>
    /// Enters <see cref="NextConfiguration"/>. Call it only between turns. Otherwise votes of the old configuration
    /// would be sent and stored under the number of the new one.
    /// </summary>
    public void Reconfigure()
    {
        Check.That(_context.IsSealed && IsIdle);
        _learner.DiscardOpenSlots();
        var (next, heard) = (_context.Next!, MemberSet.Empty);
        for (var place = 0; place < next.Voters.Count; place++)
        {
            heard = KeepsUp(next.Voters[place]) ? heard.With(place) : heard;
        }
        Enter(next);
        _election.Prefer(_lastLeader, next.Quorums.IsPhase1Quorum(heard));
        if (_learner.KnownChosen > ChosenUpTo)
        {
            _catchUp.ContinueAtOnce();
        }
    }

    /// <summary>
    /// Ends the configuration without a quorum, as the last resort after the other voters are lost. It breaks
    /// agreement with every other replica, so none of them may ever take part again.
    /// </summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="next">The configuration; its number is one more than the current one.</param>
    /// <param name="after">The log is filled up to here, because the state machine has stored that much.</param>
    /// <param name="output">The turn's output.</param>
    public void ForceConfiguration(Instant now, Configuration next, Slot after, ReplicaOutput output)
    {
        _context.Begin(now, output);
        Check.That(next.Number == Configuration.Number + 1 && IsIdle);
        var above = new Ballot(Promised.Round + RoundsSkippedByForce, Self, _context.Incarnation);
        _acceptor.Step(new Prepare(above, ChosenUpTo.Next));
        while (!_context.IsSealed)
        {
            // An accepted decree may have been chosen and acknowledged, so it is kept.
            var slot = ChosenUpTo.Next;
            var decree = _context.Log.IsFilled(slot) ? _context.Log.At(slot).Decree
                : slot <= after ? Decree.NoOp
                : new Decree(DecreeKind.Configuration, next.ToValue());
            _learner.Learn(slot, decree);
        }
    }

    /// <summary>Ends the last turn of a configuration.</summary>
    private void Seal()
    {
        _lastLeader = Leader;
        _proposer.Announce();
        if (IsLeading)
        {
            _leadership.End(ReplicaEventKind.LeadershipEndedWithConfiguration);
        }
        _proposer.StepDown();
        // Each configuration leaves a record. Otherwise recovery could meet records of the next one first.
        _learner.PersistPrefix(evenIfRecorded: true);
    }

    [MemberNotNull(
        nameof(_proposer), nameof(_connectivity), nameof(_catchUp), nameof(_readRounds), nameof(_leadership),
        nameof(_election), nameof(_messages))]
    private void Enter(Configuration configuration)
    {
        _context.Enter(configuration);
        _proposer = new LogProposer(_context, _acceptor, _learner);
        _connectivity = new Connectivity(_context);
        _catchUp = new CatchUpRequests(_context, _learner, _connectivity, _ahead);
        _readRounds = new ReadRounds(_context, _readQuestion);
        _leadership = new Leadership(_context, _learner, _proposer, _connectivity, _readRounds);
        _election = new Election(_context, _acceptor, _learner, _proposer, _connectivity, _leadership);
        _messages = new PeerMessages(
            _context, _acceptor, _learner, _proposer, _connectivity, _catchUp, _readRounds, _readQuestion, _leadership,
            _election, _ahead);
    }
}
