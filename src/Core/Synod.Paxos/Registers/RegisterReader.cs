namespace Synod.Paxos.Registers;

/// <summary>The result of a read so far.</summary>
public enum ReadProgress : byte
{
    /// <summary>More reports are needed.</summary>
    None,

    /// <summary>
    /// <see cref="RegisterReader.Value"/> is chosen, and no later value was chosen before the read began.
    /// </summary>
    Known,

    /// <summary>
    /// The reports do not prove that the highest value is chosen, and the missing ones cannot prove it either. The
    /// caller must run phase 1 and propose the value that it finds.
    /// </summary>
    Undecided,
}

/// <summary>
/// Reads a register without writing to any disk. The reports must come from a phase-1 quorum: then every value that was
/// chosen before the read began is among them, or was replaced by a higher one. The highest value must have been
/// accepted by a phase-2 quorum: otherwise it may never be chosen, and the next read could return an older one.
/// </summary>
/// <param name="configuration">The voters and their quorum system.</param>
public sealed class RegisterReader(Configuration configuration)
{
    private MemberSet _answers;
    private MemberSet _holders;

    /// <summary>The highest ballot reported, or <see cref="Ballot.None"/>.</summary>
    public Ballot ValueBallot { get; private set; }

    /// <summary>The value under it; null if every report was empty.</summary>
    public Value? Value { get; private set; }

    /// <summary>
    /// Whether the reports come from a phase-1 quorum. Then the caller need not wait for the others: it can treat the
    /// read as <see cref="ReadProgress.Undecided"/> at any time.
    /// </summary>
    public bool HasQuorum => configuration.Quorums.IsPhase1Quorum(_answers);

    /// <summary>The voters that have reported.</summary>
    public MemberSet Answers => _answers;

    /// <summary>Begins another read.</summary>
    public void Begin() => (_answers, _holders, ValueBallot, Value) = (default, default, Ballot.None, null);

    /// <summary>Counts a report that was made after the read began.</summary>
    public ReadProgress Step(in Report report)
    {
        var place = configuration.PlaceOf(report.From);
        if (place < 0 || _answers.Contains(place))
        {
            return ReadProgress.None;
        }
        _answers = _answers.With(place);
        if (report.AcceptedBallot > ValueBallot)
        {
            (ValueBallot, Value, _holders) = (report.AcceptedBallot, report.AcceptedValue, MemberSet.Empty);
        }
        if (report.AcceptedBallot == ValueBallot)
        {
            Check.That(report.AcceptedValue == Value); // One ballot has one value.
            _holders = _holders.With(place);
        }
        if (!HasQuorum)
        {
            return ReadProgress.None;
        }
        if (ValueBallot.IsNone || configuration.Quorums.IsPhase2Quorum(_holders))
        {
            return ReadProgress.Known;
        }
        // The missing voters alone cannot have chosen a value under a higher ballot, because every phase-2 quorum
        // includes a voter that has answered.
        var missing = _answers.ComplementIn(MemberSet.First(configuration.Quorums.Voters));
        var canBeProven = configuration.Quorums.IsPhase2Quorum(_holders.Union(missing));
        return canBeProven ? ReadProgress.None : ReadProgress.Undecided;
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.Write(_answers);
        writer.Write(_holders);
        writer.Write(ValueBallot);
        writer.Write(Value);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _answers = reader.ReadMemberSet();
        _holders = reader.ReadMemberSet();
        ValueBallot = reader.ReadBallot();
        Value = reader.ReadOptionalValue();
    }
}
