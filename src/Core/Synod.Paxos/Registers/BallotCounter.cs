namespace Synod.Paxos.Registers;

/// <summary>
/// Gives a node new ballots for all its registers. Rounds come from one counter, so that a node needs one durable
/// number and not one for each register.
/// </summary>
/// <remarks>
/// The <see cref="Mark"/> must be on disk before a message with a ballot leaves. After a restart the counter continues
/// above the mark, so no ballot is used twice (CHECKLIST 2).
/// </remarks>
/// <param name="node">The node.</param>
/// <param name="incarnation">The incarnation of its storage; assigned by the cluster.</param>
/// <param name="mark">The mark on its disk; 0 for a new disk.</param>
public sealed class BallotCounter(NodeId node, uint incarnation, ulong mark)
{
    /// <summary>How many rounds one write of the mark covers.</summary>
    public const ulong RoundsPerMark = 1 << 16;

    private ulong _last = mark;

    /// <summary>
    /// No ballot that this node has used or covered has a higher round. The host must write the mark to disk whenever
    /// it has changed.
    /// </summary>
    public ulong Mark { get; private set; } = mark;

    /// <summary>A ballot that this node has never used.</summary>
    /// <param name="above">The result is higher than this ballot, for example one that a refusal named.</param>
    public Ballot Next(Ballot above = default)
    {
        var ballot = new Ballot(Math.Max(_last, above.Round), node, incarnation).NextFor(node, incarnation);
        _last = ballot.Round;
        Cover(ballot);
        return ballot;
    }

    /// <summary>Raises the <see cref="Mark"/> if it is below the round of a ballot.</summary>
    /// <param name="ballot">A ballot of any node, for example one that this node promises.</param>
    public void Cover(Ballot ballot)
    {
        if (ballot.Round > Mark)
        {
            Mark = ballot.Round + RoundsPerMark;
        }
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.WriteNumber(_last);
        writer.WriteNumber(Mark);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader) => (_last, Mark) = (reader.ReadNumber(), reader.ReadNumber());
}
