using Synod.Paxos.Essential;

namespace Synod.Paxos.Commit;

/// <summary>
/// A message of single-decree Paxos and the instance that it belongs to. The only other message of Paxos Commit is
/// <see cref="Finished"/>.
/// </summary>
/// <typeparam name="TMessage">Prepare, Promise, Accept or Accepted.</typeparam>
/// <param name="Instance">The instance.</param>
/// <param name="Message">The message.</param>
public readonly record struct InInstance<TMessage>(InstanceId Instance, TMessage Message)
    where TMessage : struct;

/// <summary>Tells a node that a transaction is decided.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Outcome">
/// The outcome; null from an acceptor that only remembers that the transaction is finished. Then the participants know
/// the outcome.
/// </param>
public readonly record struct Finished(TransactionId Transaction, Outcome? Outcome);

/// <summary>The durable state of a participant: its vote, which never changes.</summary>
/// <param name="Vote">The vote; null if it has not voted.</param>
public readonly record struct VoteRecord(Vote? Vote) : IRecord<VoteRecord>
{
    /// <inheritdoc/>
    public bool Covers(in VoteRecord other) => other.Vote is null || Vote == other.Vote;
}

/// <summary>The durable state of an acceptor for one instance.</summary>
/// <param name="Instance">The instance.</param>
/// <param name="State">The state of the Paxos acceptor.</param>
public readonly record struct InstanceRecord(InstanceId Instance, AcceptorState State) : IRecord<InstanceRecord>
{
    /// <inheritdoc/>
    public bool Covers(in InstanceRecord other) => Instance == other.Instance && State.Covers(other.State);
}

/// <summary>
/// An acceptor's answer to a message: a reply, a message that the transaction is finished, or nothing.
/// </summary>
/// <typeparam name="TReply">Promise or Accepted.</typeparam>
/// <param name="Reply">The reply; it leaves when its record is on disk.</param>
/// <param name="Finished">The message that the transaction is finished; it leaves at once.</param>
public readonly record struct Answer<TReply>(
    AfterWrite<InstanceRecord, InInstance<TReply>>? Reply, Finished? Finished)
    where TReply : struct;
