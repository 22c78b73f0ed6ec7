using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

/// <summary>
/// The disk of an acceptor that takes patches. It has a record for each accepted value and each removal. To see the
/// effect of a rule, explore the world with a derived class that breaks it.
/// </summary>
internal class PatchJournal
{
    /// <summary>A replay does not get the value of a patch's record, but only its difference from the last.</summary>
    private readonly List<(Ballot Ballot, Value? Value, bool IsPatch)> _records = [];

    public int Count => _records.Count;

    /// <summary>The value that a patch makes from a base; null if they do not fit.</summary>
    public static Value? Resolve(in Patch patch, Value? baseValue)
    {
        var bytes = baseValue.GetValueOrDefault().Span;
        if (patch.LengthFrom(bytes.Length) is not { } length)
        {
            return null;
        }
        var value = new byte[length];
        patch.Apply(bytes, value);
        return new Value(value);
    }

    public void Add(in RegisterState state, bool isPatch) =>
        _records.Add((state.AcceptedBallot, state.AcceptedValue, isPatch));

    /// <summary>Recovers the register after a crash.</summary>
    /// <param name="begun">The number of records when the newest checkpoint began. The later ones are replayed.</param>
    /// <param name="read">The number of records when that checkpoint read the register.</param>
    /// <returns>Null if the node refuses to start.</returns>
    public (Ballot Ballot, Value? Value)? Recover(int begun, int read)
    {
        var (held, value, _) = read == 0 ? default : _records[read - 1];
        for (var place = begun; place < _records.Count; place++)
        {
            var record = _records[place];
            if (!record.IsPatch)
            {
                (held, value, _) = record;
                continue;
            }
            var last = _records[place - 1];
            var patch = PatchSearch.Between(last.Ballot, last.Value!.Value.Span, record.Value!.Value.Span)!.Value;
            var verdict = Judge(held, record.Ballot, patch);
            if (verdict == PatchVerdict.BaseMissing)
            {
                return null;
            }
            if (verdict == PatchVerdict.Apply)
            {
                held = record.Ballot;
                value = Resolve(patch, value);
            }
        }
        return (held, value);
    }

    public void Write(StateWriter writer)
    {
        writer.WriteNumber((ulong)_records.Count);
        foreach (var (ballot, value, isPatch) in _records)
        {
            writer.Write(ballot);
            writer.Write(value);
            writer.Write(isPatch);
        }
    }

    public void Read(ref StateReader reader)
    {
        _records.Clear();
        for (var count = reader.ReadNumber(); count > 0; count--)
        {
            _records.Add((reader.ReadBallot(), reader.ReadOptionalValue(), reader.ReadBool()));
        }
    }

    /// <summary>The ballot that the rules take for the base of a patch, while the acceptor holds another one.</summary>
    public virtual Ballot BaseFor(Ballot named, Ballot held) => named;

    /// <summary>Whether a record that changes nothing is skipped. Otherwise the node refuses to start.</summary>
    protected virtual bool Skips(Ballot held) => true;

    private PatchVerdict Judge(Ballot held, Ballot ballot, in Patch patch)
    {
        var verdict = PatchRule.OfRecord(held, ballot, patch);
        return verdict == PatchVerdict.Keep && !Skips(held) ? PatchVerdict.BaseMissing : verdict;
    }
}
