using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Nodes;
using Synod.Storage.Format;

namespace Synod.Simulation.Judges;

/// <summary>
/// The opening of a segment replaces the records that it gives up: its carry has their promises, and a snapshot has
/// their slots. Other judges see a loss only after a crash before the next promise or snapshot.
/// </summary>
/// <remarks>It judges the records of one life, because a recovery can give their numbers to other records.</remarks>
internal sealed class JournalJudge(Verdicts verdicts, Life life)
{
    private readonly Queue<(ulong Number, ulong Slot)> _needed = [];
    private Ballot _promised;
    private ulong _segment;

    public void Stored(in RecordHeader header, in StateRecord record)
    {
        _needed.Enqueue((header.Number, header.Key));
        if (record.Kind is StateRecordKind.Promised or StateRecordKind.Accepted)
        {
            _promised = Ballot.Max(_promised, record.Ballot);
        }
    }

    public void Opened(in RecordHeader opening, ReadOnlyMemory<byte> carry)
    {
        if (opening.Segment == _segment)
        {
            return; // A sync shows a write again if a killed process had begun one at the same place.
        }
        _segment = opening.Segment;
        var reader = new ByteReader(carry);
        reader.U8();
        reader.U64();
        var promised = reader.Ballot();
        var trimmedUpTo = reader.Slot();
        if (promised < _promised)
        {
            verdicts.Add("journal", $"{life.Name} opens a segment with the promise {promised} after {_promised}");
        }
        while (_needed.Count > 0 && _needed.Peek().Number < opening.Key)
        {
            var slot = _needed.Dequeue().Slot;
            if (slot > trimmedUpTo.Number)
            {
                verdicts.Add("journal", $"{life.Name} gives up slot {slot}, but has trimmed only {trimmedUpTo}");
            }
        }
    }
}
