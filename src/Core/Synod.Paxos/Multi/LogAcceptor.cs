namespace Synod.Paxos.Multi;

/// <summary>How an acceptor answers a request.</summary>
internal enum Answer
{
    /// <summary>No answer.</summary>
    Silence,

    /// <summary>A Nack.</summary>
    Nack,

    /// <summary>A Promise or Accepted, sent once the record is durable.</summary>
    Yes,
}

/// <summary>
/// The acceptor of the log: one promise for all slots, and one accepted decree per slot (Lamport 2001, §2.2 and §3).
/// Every change becomes a record. An answer waits until the record that it depends on is durable.
/// </summary>
internal sealed class LogAcceptor(ReplicaContext context)
{
    private const int EntryOverheadBytes = 48;

    /// <summary>The highest ballot promised; never lowered.</summary>
    public Ballot Promised { get; private set; }

    /// <summary>Phase 1b.</summary>
    public Answer Step(in Prepare prepare)
    {
        switch (AcceptorRule.Judge(Promised, Promised, prepare.Ballot))
        {
            case Verdict.Refuse:
                return Answer.Nack;
            case Verdict.Take:
                Promised = prepare.Ballot;
                context.Output.Persist(new StateRecord(StateRecordKind.Promised, prepare.Ballot, default, default));
                return Answer.Yes;
            default:
                return Answer.Yes;
        }
    }

    /// <summary>Phase 2b.</summary>
    /// <param name="accept">The request.</param>
    /// <param name="chosenUpTo">This replica's chosen prefix.</param>
    /// <param name="after">The record that the answer must wait for, if it is <see cref="Answer.Yes"/>.</param>
    public Answer Step(in Accept accept, Slot chosenUpTo, out ulong after)
    {
        after = 0;
        if (accept.Ballot < Promised)
        {
            return Answer.Nack;
        }
        // At or below the floor, the decree is chosen and only on disk. The leader is behind and learns it by catch-up.
        // Far above the chosen prefix, acceptances would use unbounded memory, so this replica catches up first.
        if (accept.Slot <= context.Log.Floor ||
            accept.Slot.Number > chosenUpTo.Number + (ulong)context.Options.AcceptAheadMax)
        {
            return Answer.Silence;
        }
        if (accept.Slot > chosenUpTo.Next &&
            !context.Log.FitsOpen(accept.Slot, accept.Decree, context.Options.AcceptAheadBytesMax))
        {
            // The limit does not apply to the next slot. Otherwise decrees above it could block it without end.
            return Answer.Silence;
        }
        ref var entry = ref context.Log.At(accept.Slot);
        if (entry.Chosen && entry.Decree != accept.Decree)
        {
            // Another decree is already chosen here, so the proposer's ballot has lost.
            return Answer.Silence;
        }
        // Without an acceptance the entry's ballot is Ballot.None, which is below every request, so nothing is
        // repeated.
        var verdict = AcceptorRule.Judge(Promised, entry.Ballot, accept.Ballot);
        if (verdict == Verdict.Repeat)
        {
            if (entry.Decree != accept.Decree)
            {
                // A ballot is bound to one decree per slot, so the proposer is faulty. The accepted decree stays.
                context.Report(ReplicaEventKind.DecreeContradicted, accept.Ballot, accept.Ballot.Node);
                return Answer.Silence;
            }
            after = entry.Record;
            return Answer.Yes;
        }
        Check.That(verdict == Verdict.Take);
        Promised = accept.Ballot; // P4: an acceptance is also a promise.
        after = context.Output.Persist(
            new StateRecord(StateRecordKind.Accepted, accept.Ballot, accept.Slot, accept.Decree));
        context.Log.Fill(accept.Slot, accept.Ballot, accept.Decree, after);
        return Answer.Yes;
    }

    /// <summary>
    /// One page of a promise: the accepted decrees from <paramref name="from"/> on, above the chosen prefix.
    /// </summary>
    public Promise Page(Ballot ballot, Slot from, Slot chosenUpTo)
    {
        var entries = new List<AcceptedEntry>();
        var bytes = 0L;
        var slot = Slot.Max(from, chosenUpTo.Next);
        for (; slot <= context.Log.Top; slot = slot.Next)
        {
            if (!context.Log.IsFilled(slot))
            {
                continue;
            }
            ref var entry = ref context.Log.At(slot);
            if (entries.Count > 0 && bytes + entry.Decree.Value.Length > context.Options.PromisePageBytesMax)
            {
                return new Promise(ballot, from, new Slot(slot.Number - 1), false, chosenUpTo, entries);
            }
            bytes += entry.Decree.Value.Length + EntryOverheadBytes;
            entries.Add(new AcceptedEntry(slot, entry.Ballot, entry.Decree, entry.Chosen));
        }
        var top = Slot.Max(Slot.Max(context.Log.Top, chosenUpTo), from);
        return new Promise(ballot, from, top, true, chosenUpTo, entries);
    }

    /// <summary>The promise, and a record for each decree above a slot.</summary>
    public IEnumerable<StateRecord> RecordsAfter(Slot last)
    {
        yield return new StateRecord(StateRecordKind.Promised, Promised, default, default);
        for (var slot = last.Next; slot <= context.Log.Top; slot = slot.Next)
        {
            if (context.Log.At(slot) is { Filled: true } entry)
            {
                var kind = entry.Ballot.IsNone ? StateRecordKind.Learned : StateRecordKind.Accepted;
                yield return new StateRecord(kind, entry.Ballot, slot, entry.Decree);
            }
        }
    }

    /// <summary>Restores one record at a restart.</summary>
    public void Recover(in StateRecord record, ulong number)
    {
        // A record of an acceptance is also a promise, so recovery ends with promised >= accepted (CHECKLIST 8).
        Promised = Ballot.Max(Promised, record.Ballot);
        if (record.Kind == StateRecordKind.Accepted && record.Slot > context.Log.Floor)
        {
            ref var entry = ref context.Log.At(record.Slot);
            if (!entry.Chosen)
            {
                context.Log.Fill(record.Slot, record.Ballot, record.Decree, number);
            }
        }
    }

    /// <summary>Reads the promise. The accepted decrees are in the log.</summary>
    public void Read(ref StateReader reader) => Promised = reader.ReadBallot();
}
