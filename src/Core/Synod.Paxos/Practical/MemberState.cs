using Synod.Paxos.Essential;

namespace Synod.Paxos.Practical;

/// <summary>
/// The durable state of a <see cref="Member"/> in one record: the acceptor's state, and the highest ballot that its
/// proposer has tried to issue (Lamport 2001, §2.5). The acceptor's state alone is not enough: a proposer rebuilt from
/// it could begin again at round 1.
/// </summary>
/// <param name="Mark">The proposer's state.</param>
/// <param name="Acceptor">The acceptor's state.</param>
public readonly record struct MemberState(BallotMark Mark, AcceptorState Acceptor) : IRecord<MemberState>
{
    /// <inheritdoc/>
    public bool Covers(in MemberState other) => Mark.Covers(other.Mark) && Acceptor.Covers(other.Acceptor);

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.Write(Mark.Ballot);
        Acceptor.Write(writer);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static MemberState Read(ref StateReader reader) =>
        new(new BallotMark(reader.ReadBallot()), AcceptorState.Read(ref reader));
}
