using Synod.Paxos.Essential;

namespace Synod.Paxos.Practical;

/// <summary>
/// Tells a proposer that an acceptor has refused its ballot. The paper calls it an optimization: "if an acceptor
/// ignores a prepare or accept request because it has already received a prepare request with a higher number, then the
/// acceptor should probably inform the proposer, who should then abandon its proposal" (Lamport 2001, §2.2).
/// </summary>
/// <remarks>
/// Safety does not depend on a Nack: it only raises the proposer's next ballot. So it waits for no record, and it may
/// be lost or late.
/// </remarks>
/// <param name="From">The acceptor.</param>
/// <param name="Ballot">The ballot of the Prepare or Accept that was refused.</param>
/// <param name="Promised">The ballot that the acceptor has promised; above <paramref name="Ballot"/>.</param>
public readonly record struct Nack(NodeId From, Ballot Ballot, Ballot Promised);

/// <summary>
/// An acceptor's result for one request. If it obeys, <see cref="Reply"/> leaves once <see cref="Record"/> is durable;
/// a passive acceptor returns a record without a reply. If it refuses, <see cref="Nack"/> leaves at once. The default
/// value is the refusal of a passive acceptor.
/// </summary>
/// <typeparam name="TRecord">The type of the record.</typeparam>
/// <typeparam name="TReply">The type of the reply: <see cref="Promise"/> or <see cref="Accepted"/>.</typeparam>
public readonly struct Answer<TRecord, TReply>
    where TRecord : struct, IRecord<TRecord>
    where TReply : struct
{
    /// <summary>Makes an answer.</summary>
    public Answer(TRecord? record, AfterWrite<TRecord, TReply>? reply, Nack? nack)
    {
        Record = record;
        Reply = reply;
        Nack = nack;
    }

    /// <summary>The state to write unless the disk already covers it; null for a refusal.</summary>
    public TRecord? Record { get; }

    /// <summary>The reply, with the record that it waits for.</summary>
    public AfterWrite<TRecord, TReply>? Reply { get; }

    /// <summary>The refusal.</summary>
    public Nack? Nack { get; }
}

/// <summary>How a step has changed the leadership of this member.</summary>
public enum OwnLead
{
    /// <summary>No change.</summary>
    Unchanged,

    /// <summary>This member leads now.</summary>
    Gained,

    /// <summary>This member leads no longer.</summary>
    Lost,
}

/// <summary>
/// A member follows another leader than before. Members may follow different leaders for a while, which is safe.
/// </summary>
/// <param name="Before">The ballot of the previous leader, or <see cref="Ballot.None"/>.</param>
/// <param name="After">The ballot of the new leader, or <see cref="Ballot.None"/>.</param>
/// <param name="Own">What the change means for this member itself.</param>
public readonly record struct LeaderChange(Ballot Before, Ballot After, OwnLead Own);
