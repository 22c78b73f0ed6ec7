using Synod.Paxos.Essential;

namespace Synod.Paxos.Commit;

/// <summary>
/// A resource manager (Gray and Lamport 2006, §4). Only the participant itself may propose "prepared". It has its own
/// ballot, so it sends its vote directly to the acceptors, without phase 1 and without a coordinator.
/// </summary>
public sealed class Participant
{
    private readonly Transaction _transaction;
    private readonly NodeId _self;
    private Vote? _vote;

    /// <summary>Joins a transaction, for the first time or after a crash.</summary>
    /// <param name="self">Its number; one of the transaction's participants.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="durable">The state on its disk; the default value for a new disk.</param>
    public Participant(NodeId self, Transaction transaction, VoteRecord durable)
    {
        Check.That(transaction.PlaceOf(self) >= 0);
        _self = self;
        _transaction = transaction;
        _vote = durable.Vote;
    }

    /// <summary>Its vote, which may not be on disk yet.</summary>
    public Vote? Vote => _vote;

    /// <summary>The outcome; null until it is known.</summary>
    public Outcome? Outcome { get; private set; }

    /// <summary>
    /// Votes. Only the first vote counts: later calls, also after a crash, send it again. The vote leaves when it is on
    /// disk. Otherwise the participant could forget it and send another vote under the same ballot.
    /// </summary>
    public AfterWrite<VoteRecord, InInstance<Accept>> Cast(Vote vote)
    {
        _vote ??= vote;
        var accept = new Accept(Transaction.BallotOf(_self), Votes.ValueOf(_vote.Value));
        return new(new VoteRecord(_vote), new(new InstanceId(_transaction.Id, _self), accept));
    }

    /// <summary>Takes the outcome.</summary>
    public void Step(in Finished finished)
    {
        if (finished.Transaction != _transaction.Id || finished.Outcome is not { } outcome)
        {
            return;
        }
        Check.That(Outcome is null || Outcome == outcome);
        // If all participants are needed, a commit is impossible unless this one has voted "prepared".
        Check.That(outcome == Commit.Outcome.Aborted || _vote == Commit.Vote.Prepared
            || _transaction.PreparedNeeded < _transaction.Participants.Count);
        Outcome = outcome;
    }
}
