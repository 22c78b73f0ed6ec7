using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Disk;
using Synod.Simulation.Nodes;
using Synod.Storage.Format;

namespace Synod.Simulation.Judges;

/// <summary>
/// A promise or an acceptance is on the sender's medium when its message leaves. <see cref="PromiseJudge"/> sees an
/// early message only if a power failure follows at once.
/// </summary>
internal sealed class DurabilityJudge(Verdicts verdicts, ChoiceJudge choices, int nodes)
{
    private readonly Ballot[] _promised = new Ballot[nodes];
    private readonly HashSet<(int Machine, Ballot Ballot, Slot Slot)> _accepted = [];

    public void Started(Life life)
    {
        var machine = life.Machine;
        JournalJudge? journal = null;
        DurableRecords.Follow(
            machine.Medium, life.Identity,
            (header, payload) => Take(machine, life.IsRunning ? journal : null, header, payload));
        journal = new JournalJudge(verdicts, life); // It must not get the records of earlier lives.
    }

    /// <summary>The disk is wiped.</summary>
    public void Forget(Machine machine)
    {
        _promised[machine.Index] = Ballot.None;
        _accepted.RemoveWhere(vote => vote.Machine == machine.Index);
    }

    public void Sent(int from, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        if (kind is MessageKind.Prepare or MessageKind.Promise)
        {
            var ballot = reader.Ballot();
            if (ballot > _promised[from])
            {
                verdicts.Add("durability", $"n{from + 1} sends a {kind} for {ballot}; its disk has {_promised[from]}");
            }
        }
        else if (kind == MessageKind.Accepted)
        {
            var ballot = reader.Ballot();
            var first = reader.Slot();
            var last = reader.Slot();
            for (var slot = first; slot <= last; slot = slot.Next)
            {
                if (!_accepted.Contains((from, ballot, slot)))
                {
                    verdicts.Add("durability", $"n{from + 1} accepts {ballot} in slot {slot}; its disk lacks that");
                }
            }
        }
    }

    private void Take(Machine machine, JournalJudge? journal, RecordHeader header, ReadOnlyMemory<byte> payload)
    {
        if (header.Kind == RecordKind.Opening)
        {
            journal?.Opened(header, payload);
        }
        if (header.Kind != RecordKind.Host || header.Stream != LogHost.Stream)
        {
            return;
        }
        Check.That(RecordCodec.TryRead(payload, out var record));
        journal?.Stored(header, record);
        choices.Stored(machine, record);
        if (record.Kind is StateRecordKind.Promised or StateRecordKind.Accepted)
        {
            _promised[machine.Index] = Ballot.Max(_promised[machine.Index], record.Ballot);
        }
        if (record.Kind == StateRecordKind.Accepted)
        {
            _accepted.Add((machine.Index, record.Ballot, record.Slot));
        }
    }
}
