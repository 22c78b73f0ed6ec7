namespace Synod.Paxos.Multi;

/// <summary>
/// Learns which decrees are chosen and outputs them in slot order (Lamport 2001, §2.3). A slot is known to be chosen in
/// three cases. A quorum has accepted it under one ballot, as counted by the leader. Or the leader reports it, and this
/// replica has accepted the slot under that leader's ballot. Or a peer that knows the chosen decree sends it.
/// </summary>
internal sealed partial class LogLearner(ReplicaContext context)
{
    private const int LearnOverheadBytes = 32;

    private Slot _highestMarked;
    private Slot _unrecordedJump;

    /// <summary>Every slot up to here is known to be chosen, and its decree was output.</summary>
    public Slot ChosenUpTo { get; private set; }

    /// <summary>The highest chosen prefix that any peer reports.</summary>
    public Slot KnownChosen { get; private set; }

    /// <summary>
    /// The highest slot that this replica itself knows to be chosen. Reports of peers are only hints.
    /// </summary>
    public Slot HighestChosen => Slot.Max(ChosenUpTo, _highestMarked);

    /// <summary>The time that each wait for progress adds, because the next decree to be chosen is long.</summary>
    public TimeSpan ExtraTime => context.Log.IsFilled(ChosenUpTo.Next)
        ? context.Options.ExtraTimeFor(context.Log.At(ChosenUpTo.Next).Decree.Value.Length)
        : TimeSpan.Zero;

    /// <summary>The last chosen prefix in a record.</summary>
    public Slot PersistedChosenUpTo { get; private set; }

    /// <summary>Chosen slots up to here need not stay in memory, because a snapshot replaces them.</summary>
    public Slot ForgetUpTo { get; set; }

    /// <summary>
    /// The chosen prefix has not grown since this instant although more is known to be chosen. The default value makes
    /// <see cref="CatchUpRequests"/> ask at once.
    /// </summary>
    public Instant StalledSince { get; set; }

    /// <summary>
    /// Whether the chosen prefix must be written to a record. Otherwise neither a record nor a leader's statement would
    /// prove after a restart that the decrees of this turn are chosen.
    /// </summary>
    public bool MustPersistPrefix =>
        context.Output.Decrees.Count > 0 && !context.Output.StatementProvesDecrees(ChosenUpTo);

    /// <summary>
    /// Marks a slot, whose decree is in the log, as chosen. Outputs the decrees that now follow the chosen prefix
    /// without a gap.
    /// </summary>
    public void MarkChosen(Slot slot)
    {
        ref var entry = ref context.Log.At(slot);
        Check.That(entry.Filled);
        entry.Chosen = true;
        _highestMarked = Slot.Max(_highestMarked, slot);
        Advance();
    }

    /// <summary>
    /// Takes a chosen decree from a peer. The slot after the prefix is always taken. Slots above it are taken only
    /// within the limits of an acceptor, because peers may send decrees that were not requested.
    /// </summary>
    /// <returns>False, and nothing changes, if another decree is chosen there (CHECKLIST 21).</returns>
    public bool Learn(Slot slot, in Decree decree)
    {
        if (slot <= context.Log.Floor || slot.Number > ChosenUpTo.Number + (ulong)context.Options.AcceptAheadMax)
        {
            return true;
        }
        if (context.Log.IsFilled(slot) && context.Log.At(slot).Chosen)
        {
            return context.Log.At(slot).Decree == decree;
        }
        if (slot > ChosenUpTo.Next && !context.Log.FitsOpen(slot, decree, context.Options.AcceptAheadBytesMax))
        {
            return true;
        }
        ref var entry = ref context.Log.At(slot);
        if (!entry.Filled || entry.Decree != decree)
        {
            var record = context.Output.Persist(new StateRecord(StateRecordKind.Learned, default, slot, decree));
            context.Log.Fill(slot, Ballot.None, decree, record);
        }
        MarkChosen(slot);
        return true;
    }

    /// <summary>
    /// The leader of <paramref name="ballot"/> reports that all slots up to <paramref name="upTo"/> are chosen.
    /// </summary>
    public void ChosenUnder(Ballot ballot, Slot upTo)
    {
        Know(upTo);
        if (upTo.Number > context.Log.Top.Number + (ulong)context.Options.AcceptAheadMax)
        {
            return; // The number may be nonsense. If it is correct, catch-up delivers the decrees.
        }
        var before = ChosenUpTo;
        while (!context.IsSealed && ChosenUpTo < upTo && context.Log.IsFilled(ChosenUpTo.Next))
        {
            ref var entry = ref context.Log.At(ChosenUpTo.Next);
            if (entry.Ballot != ballot)
            {
                // This decree was accepted under another ballot, so it may not be the chosen one. Waiting does not
                // help, so the chosen decree is requested at once.
                StalledSince = default;
                break;
            }
            entry.Chosen = true;
            Advance();
        }
        if (ChosenUpTo > before)
        {
            // Advance may have passed slots that this leader's statement does not cover.
            context.Output.StateChosen(ballot, Slot.Min(upTo, ChosenUpTo));
        }
    }

    /// <summary>Takes the chosen prefix that a peer reports, as a hint.</summary>
    public void Know(Slot chosenUpTo) => KnownChosen = Slot.Max(KnownChosen, chosenUpTo);

    /// <summary>Forgets the chosen prefixes that peers have reported so far.</summary>
    public void ForgetReports() => KnownChosen = ChosenUpTo;

    /// <summary>
    /// Answers a peer's request for chosen decrees from memory, or makes the host read them from the journal.
    /// </summary>
    public void Serve(NodeId peer, in CatchUp request)
    {
        if (request.First > Slot.Min(request.Last, ChosenUpTo))
        {
            return;
        }
        var last = Slot.Min(Slot.Min(request.Last, ChosenUpTo), request.First + (ulong)context.Options.CatchUpSlotsMax);
        if (request.First == Slot.Zero)
        {
            // The journal has no record of slot 0.
            context.Output.Send(peer, new Learn(Slot.Zero, context.DecreeOfSlotZero, EndsAnswer: true));
            return;
        }
        if (request.First <= context.Log.Floor)
        {
            context.Output.JournalReads.Add(
                new JournalRead(peer, request.First, Slot.Min(last, context.Log.Floor)));
            return;
        }
        var bytes = 0L;
        for (var slot = request.First; slot <= last; slot = slot.Next)
        {
            ref var entry = ref context.Log.At(slot);
            Check.That(entry.Chosen);
            bytes += entry.Decree.Value.Length + LearnOverheadBytes;
            // The peer discards what follows a configuration, until it has entered that one.
            var ends = slot == last || bytes >= context.Options.CatchUpBytesMax
                || entry.Decree.Kind == DecreeKind.Configuration;
            context.Output.Send(peer, new Learn(slot, entry.Decree, ends));
            if (ends)
            {
                return;
            }
        }
    }

    /// <summary>Writes the chosen prefix to a record, so that a restart need not learn it again.</summary>
    public void PersistPrefix(bool evenIfRecorded = false)
    {
        if (_unrecordedJump > Slot.Zero)
        {
            // Without this record, a restart without the snapshot would treat accepted decrees below the jump as
            // chosen.
            context.Output.Persist(new StateRecord(StateRecordKind.Jumped, default, _unrecordedJump, default));
            PersistedChosenUpTo = Slot.Max(PersistedChosenUpTo, _unrecordedJump);
            _unrecordedJump = Slot.Zero;
        }
        if (ChosenUpTo > PersistedChosenUpTo || evenIfRecorded)
        {
            PersistedChosenUpTo = ChosenUpTo;
            context.Output.Persist(new StateRecord(StateRecordKind.ChosenUpTo, default, ChosenUpTo, default));
        }
    }

    /// <summary>Restores one record at a restart.</summary>
    public void Recover(in StateRecord record, ulong number)
    {
        if (record.Kind == StateRecordKind.Learned && record.Slot > context.Log.Floor)
        {
            context.Log.Fill(record.Slot, Ballot.None, record.Decree, number);
            MarkChosen(record.Slot);
        }
        else if (record.Kind is StateRecordKind.ChosenUpTo or StateRecordKind.Jumped)
        {
            // A chosen prefix counts only as far as the journal holds its decrees (CHECKLIST 28). The record of a jump
            // proves no decree as chosen.
            while (record.Kind == StateRecordKind.ChosenUpTo && ChosenUpTo < record.Slot
                && !context.IsSealed && context.Log.IsFilled(ChosenUpTo.Next))
            {
                MarkChosen(ChosenUpTo.Next);
            }
            PersistedChosenUpTo = ChosenUpTo; // The host checks whether this reaches as far as the record says.
            _unrecordedJump = record.Slot >= _unrecordedJump ? Slot.Zero : _unrecordedJump;
        }
    }

    /// <summary>Continues after a snapshot, which replaces the decrees of all slots up to its own.</summary>
    public void Jump(Slot slot)
    {
        Check.That(slot > ChosenUpTo);
        context.Log.JumpFloor(slot, ChosenUpTo);
        ChosenUpTo = slot;
        _unrecordedJump = slot;
        Know(slot);
        StalledSince = context.Now;
        Advance();
    }

    /// <summary>
    /// Removes old decrees from memory, but only durable ones. Peers get the removed decrees from the journal. Until
    /// the chosen decree is durable, the journal's latest record of the slot may contain a decree that was not chosen.
    /// </summary>
    public void Trim()
    {
        var log = context.Log;
        for (var slot = log.Floor.Next; slot <= ChosenUpTo && IsTrimmable(slot); slot = slot.Next)
        {
            log.RaiseFloor(slot);
        }
    }

    /// <summary>Discards the decrees after the last slot of a configuration, because its votes are void there.</summary>
    public void DiscardOpenSlots()
    {
        context.Log.DiscardAbove(ChosenUpTo);
        _highestMarked = ChosenUpTo;
    }

    private bool IsTrimmable(Slot slot)
    {
        var log = context.Log;
        var isSurplus = slot <= ForgetUpTo || log.Bytes > context.Options.LogTailBytesMax ||
            ChosenUpTo.Next.Number - slot.Number > (ulong)context.Options.LogTailSlotsMax;
        return isSurplus && log.At(slot).Record <= context.PersistedUpTo;
    }

    private void Advance()
    {
        var moved = false;
        while (!context.IsSealed && ChosenUpTo < context.Log.Top)
        {
            var next = ChosenUpTo.Next;
            ref var entry = ref context.Log.At(next);
            if (!entry.Chosen)
            {
                break;
            }
            ChosenUpTo = next;
            context.Log.Close(next);
            context.Output.Add(new LearnedDecree(next, entry.Decree), entry.Ballot);
            context.Next = entry.Decree.SuccessorOf(context.Configuration.Number);
            moved = true;
        }
        if (moved)
        {
            KnownChosen = Slot.Max(KnownChosen, ChosenUpTo);
            StalledSince = context.Now;
            Trim();
        }
    }
}
