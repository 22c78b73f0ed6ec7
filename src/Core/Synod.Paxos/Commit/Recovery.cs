using Synod.Paxos.Essential;

namespace Synod.Paxos.Commit;

/// <summary>
/// Finishes a transaction that is stuck. Any node may do it, and several may do it at the same time. It runs phase 1
/// for every open instance under one ballot. It repeats the votes that it finds, and proposes Aborted in instances
/// where no vote can have been chosen (Gray and Lamport 2006, §4.2). It never proposes Prepared unless it found that
/// vote.
/// </summary>
public sealed class Recovery
{
    private readonly Transaction _transaction;
    private readonly OutcomeLearner _learner;
    private readonly Proposer[] _proposers;

    /// <summary>Starts, for the first time or after a crash.</summary>
    /// <param name="self">This node. It need not be a participant or an acceptor.</param>
    /// <param name="incarnation">The incarnation of its storage.</param>
    /// <param name="configuration">The acceptors.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="learner">The votes that are already known. Instances with a known vote need no proposal.</param>
    /// <param name="durable">The mark on its disk for this transaction.</param>
    public Recovery(
        NodeId self, uint incarnation, Configuration configuration, Transaction transaction,
        OutcomeLearner learner, BallotMark durable)
    {
        _transaction = transaction;
        _learner = learner;
        // All ballots of a recovery are above those of the participants.
        var mark = new BallotMark(
            Ballot.Max(durable.Ballot, new Ballot(Transaction.ParticipantRound, self, incarnation)));
        _proposers = [.. transaction.Participants.Select(_ => new Proposer(self, incarnation, configuration, mark))];
        foreach (var proposer in _proposers)
        {
            Check.That(proposer.Propose(Votes.ValueOf(Vote.Aborted)) is null);
        }
    }

    /// <summary>The current ballot, the same for all instances.</summary>
    public Ballot Ballot => _proposers[0].Ballot;

    /// <summary>The instances whose vote is not known. The Prepare is for these.</summary>
    public IReadOnlyList<InstanceId> OpenInstances =>
    [
        .. Enumerable.Range(0, _proposers.Length).Where(place => _learner.ChosenAt(place) is null)
            .Select(_transaction.InstanceOf),
    ];

    /// <summary>
    /// Begins phase 1 under a new ballot. The message goes to all acceptors, once for each open instance.
    /// </summary>
    public AfterWrite<BallotMark, Prepare> Begin()
    {
        Check.That(_learner.Outcome is null);
        var prepare = _proposers[0].Prepare();
        for (var place = 1; place < _proposers.Length; place++)
        {
            Check.That(_proposers[place].Prepare().Record == prepare.Record);
        }
        return prepare;
    }

    /// <summary>
    /// Counts a promise. Returns the Accept of its instance when this completes phase 1 there, otherwise null.
    /// </summary>
    public InInstance<Accept>? Step(in InInstance<Promise> promise)
    {
        var place = promise.Instance.Transaction == _transaction.Id
            ? _transaction.PlaceOf(promise.Instance.Participant)
            : -1;
        return place >= 0 && _proposers[place].Step(promise.Message) is { } accept
            ? new InInstance<Accept>(promise.Instance, accept)
            : null;
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        foreach (var proposer in _proposers)
        {
            proposer.Write(writer);
        }
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        foreach (var proposer in _proposers)
        {
            proposer.Read(ref reader);
        }
    }
}
