using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Storage;

namespace Synod.Registers.Core;

/// <summary>
/// Creates the ballots of this node, and records the mark. The mark limits the rounds that the node has used or
/// promised.
/// </summary>
internal sealed class BallotSource(BallotCounter counter, RecordOutbox records, ulong roundMin = 0)
{
    private ulong _recordedMark = counter.Mark;

    /// <summary>A promise, or a message with a ballot of this node, may be sent when this record is durable.</summary>
    public ulong Record { get; private set; }

    /// <summary>A ballot that this node has never used. Its round also serves as the sequence of a change.</summary>
    /// <param name="above">The result is higher than this ballot.</param>
    public Ballot Next(Ballot above = default)
    {
        var ballot = counter.Next(above with { Round = Math.Max(above.Round, roundMin) });
        RecordMark();
        return ballot;
    }

    /// <summary>Raises the mark to a ballot that this node promises. See docs/decisions/0010.</summary>
    public void Cover(Ballot promised)
    {
        counter.Cover(promised);
        RecordMark();
    }

    private void RecordMark()
    {
        if (counter.Mark != _recordedMark)
        {
            _recordedMark = counter.Mark;
            Record = records.AddMark(counter.Mark);
        }
    }
}
