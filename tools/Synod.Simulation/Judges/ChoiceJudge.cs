using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Nodes;

namespace Synod.Simulation.Judges;

/// <summary>
/// A decree that a node applies or sends as chosen was on the media of a quorum, under one ballot.
/// <see cref="AgreementJudge"/> sees a wrong count only if a later leader chooses another decree.
/// </summary>
internal sealed class ChoiceJudge(Verdicts verdicts)
{
    private readonly record struct Vote(NodeId Voter, Ballot Ballot, ulong Decree);

    private readonly Dictionary<Slot, List<Vote>> _votes = [];
    private readonly Dictionary<Slot, ulong> _chosen = [];

    public void Watch(Life life) => life.Node!.State.OnApplied += learned => Applied(life, learned);

    public void Stored(Machine machine, in StateRecord record)
    {
        if (record.Kind == StateRecordKind.Accepted && !_chosen.ContainsKey(record.Slot))
        {
            _votes.TryAdd(record.Slot, []);
            _votes[record.Slot].Add(new Vote(machine.Id, record.Ballot, AgreementJudge.HashOf(record.Decree)));
        }
    }

    public void Sent(int from, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind != MessageKind.Learn)
        {
            return;
        }
        var reader = new ByteReader(body);
        var slot = reader.Slot();
        reader.Flag();
        if (_chosen.TryGetValue(slot, out var chosen) && chosen != AgreementJudge.HashOf(reader.Decree()))
        {
            verdicts.Add("choice", $"n{from + 1} sends another decree for slot {slot} than the chosen one");
        }
    }

    private void Applied(Life life, in LearnedDecree learned)
    {
        if (_chosen.ContainsKey(learned.Slot))
        {
            return;
        }
        var decree = AgreementJudge.HashOf(learned.Decree);
        _chosen.Add(learned.Slot, decree);
        _votes.Remove(learned.Slot, out var votes);
        var configuration = life.Node!.State.Configuration!;
        if (!(votes ?? []).Where(vote => vote.Decree == decree)
            .GroupBy(static vote => vote.Ballot, static vote => vote.Voter).Any(configuration.IsChosenBy))
        {
            verdicts.Add("choice", $"{life.Name} applies slot {learned.Slot}, which no quorum has stored");
        }
    }
}
