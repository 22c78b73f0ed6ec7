namespace Synod.Paxos.Multi;

/// <summary>What a proposer is doing.</summary>
internal enum ProposerPhase
{
    Idle,

    /// <summary>Phase 1: the proposer collects promises.</summary>
    Preparing,

    /// <summary>Phase 2: phase 1 is complete for the ballot and all open slots.</summary>
    Leading,
}

/// <summary>
/// The proposer of the log (Lamport 2001, §2.2 and §3). Phase 1 runs once for all open slots. Then phase 2 runs for
/// many slots at a time, within the window.
/// </summary>
internal sealed partial class LogProposer(ReplicaContext context, LogAcceptor acceptor, LogLearner learner)
{
    private const int ResendSlotsMax = 256;

    private readonly record struct OwnVote(ulong Record, Ballot Ballot, Slot Slot);

    private readonly PromiseCollector _promises = new(context, learner);
    private readonly Queue<OwnVote> _ownVotes = new();
    private readonly Repetitions _resends = new(context);
    private Slot _announced;
    private Instant _progressAt;
    private Instant _waitingSince;

    public ProposerPhase Phase { get; private set; }

    public bool IsLeading => Phase == ProposerPhase.Leading;

    /// <summary>The current ballot, or the last one.</summary>
    public Ballot Ballot { get; private set; }

    /// <summary>The slot of the no-op that ends the first batch of a leader. Reads wait until it is chosen.</summary>
    public Slot Barrier { get; private set; }

    /// <summary>The next slot to open.</summary>
    public Slot NextSlot { get; private set; }

    /// <summary>See <see cref="PromiseCollector.LastPageAt"/>.</summary>
    public Instant LastPageAt => _promises.LastPageAt;

    /// <summary>Whether the leader may serve reads: its own no-op is chosen (CHECKLIST 34).</summary>
    public bool MayServeReads => IsLeading && learner.ChosenUpTo >= Barrier;

    /// <summary>
    /// Whether a decree is chosen in a slot in which this leader has never proposed. Phase 1 reported everything that
    /// was or could be chosen under lower ballots, so a higher ballot chose it. This leader has been replaced, although
    /// it has not seen the higher ballot.
    /// </summary>
    public bool IsSuperseded => IsLeading && learner.HighestChosen >= NextSlot;

    /// <summary>
    /// Since when commands are open and none was chosen; <see cref="Instant.Never"/> if no command is open.
    /// </summary>
    public Instant StuckSince => IsLeading && NextSlot > learner.ChosenUpTo.Next ? _waitingSince : Instant.Never;

    /// <summary>
    /// Whether a chosen decree differs from the one that this leader proposed in the slot: a higher ballot chose it.
    /// The leader must step down. Otherwise an acceptor of its own decree would take "chosen up to" under this ballot
    /// as proof that its own decree is chosen.
    /// </summary>
    public bool IsContradictedBy(Slot slot, in Decree chosen)
    {
        if (!IsLeading || !context.Log.IsFilled(slot))
        {
            return false;
        }
        ref var entry = ref context.Log.At(slot);
        return !entry.Chosen && entry.Ballot == Ballot && entry.Decree != chosen;
    }

    /// <summary>
    /// Whether this leader has proposed a decree up to <paramref name="last"/> that is not known to be chosen.
    /// </summary>
    public bool HasOpenUpTo(Slot last)
    {
        for (var slot = learner.ChosenUpTo.Next; IsLeading && slot <= last && slot < NextSlot; slot = slot.Next)
        {
            if (context.Log.IsFilled(slot) && context.Log.At(slot).Ballot == Ballot)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Whether the window, in slots and in bytes, has room for a command of this length.</summary>
    public bool WindowIsOpenFor(int bytes) =>
        IsLeading &&
        NextSlot.Number <= learner.ChosenUpTo.Number + (ulong)context.Options.WindowSlots &&
        (NextSlot == learner.ChosenUpTo.Next || context.Log.OpenBytes + bytes <= context.Options.WindowBytesMax);

    /// <summary>Begins phase 1. This node's own acceptor has already promised <paramref name="ballot"/>.</summary>
    public void Start(Ballot ballot, ulong ownPromiseRecord)
    {
        Check.That(ballot > Ballot); // A ballot is used once.
        Phase = ProposerPhase.Preparing;
        Ballot = ballot;
        _promises.Start(ballot, ownPromiseRecord);
    }

    /// <summary>
    /// Whether promises of the ballot still count. After phase 1 they do not, because they may report decrees that were
    /// proposed under this same ballot.
    /// </summary>
    public bool Awaits(Ballot ballot) => Phase == ProposerPhase.Preparing && ballot == Ballot;

    /// <summary>Ends the campaign or the leadership.</summary>
    public void StepDown()
    {
        Phase = ProposerPhase.Idle;
        _promises.Clear();
        _ownVotes.Clear();
    }

    /// <summary>
    /// Whether a promise reports a chosen prefix too far above this replica's own. A leader must hold all slots above
    /// its own prefix in memory.
    /// </summary>
    public bool IsOutOfReach(in Promise promise) =>
        promise.ChosenUpTo.Number > learner.ChosenUpTo.Number + (ulong)context.Options.AcceptAheadMax;

    /// <summary>Takes one page of a promise.</summary>
    /// <returns>True if the page completes phase 1.</returns>
    public bool Step(int place, in Promise promise) => Awaits(promise.Ballot) && _promises.Add(place, promise);

    /// <summary>Counts this node's own promise once it is durable.</summary>
    /// <returns>True if it completes phase 1.</returns>
    public bool TakeOwnPromise()
    {
        while (Phase == ProposerPhase.Preparing && _promises.NextOwnPage() is { } from)
        {
            if (_promises.Add(context.Place, acceptor.Page(Ballot, from, learner.ChosenUpTo)))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Begins phase 2. In each slot, the leader proposes the reported decree with the highest ballot (P2c). It fills
    /// holes with no-ops, and ends with a no-op of its own. It leaves out slots that are known to be chosen.
    /// </summary>
    /// <returns>
    /// False, and nothing is proposed, if two promises contradict each other: one of the senders is faulty.
    /// </returns>
    public bool Lead()
    {
        Check.That(Phase == ProposerPhase.Preparing && _promises.IsComplete);
        if (_promises.HasContradiction())
        {
            context.Report(ReplicaEventKind.DecreeContradicted, Ballot, NodeId.None);
            return false;
        }
        Phase = ProposerPhase.Leading;
        var reported = _promises.InOrder();
        foreach (var entry in reported)
        {
            if (entry.Chosen && !learner.Learn(entry.Slot, entry.Decree))
            {
                context.Report(ReplicaEventKind.DecreeContradicted, entry.Ballot, NodeId.None);
            }
        }
        _progressAt = context.Now;
        _waitingSince = context.Now;
        NextSlot = Slot.Max(_promises.ChosenUpTo, learner.ChosenUpTo).Next;
        _announced = learner.ChosenUpTo;
        var i = 0;
        while (i < reported.Count)
        {
            var highest = reported[i];
            for (; i < reported.Count && reported[i].Slot == highest.Slot; i++)
            {
                // A decree that was learned as chosen has no ballot, and still counts more than any ballot.
                highest = reported[i].Chosen ? reported[i] : highest;
            }
            for (; NextSlot < highest.Slot; NextSlot = NextSlot.Next)
            {
                ProposeUnlessChosen(NextSlot, Decree.NoOp);
            }
            if (highest.Slot == NextSlot)
            {
                ProposeUnlessChosen(NextSlot, highest.Decree);
                NextSlot = NextSlot.Next;
            }
        }
        _promises.Clear();
        Barrier = NextSlot;
        if (!IsSuperseded)
        {
            NextSlot = NextSlot.Next;
            Propose(Barrier, Decree.NoOp);
        }
        return true;
    }

    /// <summary>Proposes a command in the next slot. The window must be open for it.</summary>
    public void Propose(in Value command)
    {
        Check.That(WindowIsOpenFor(command.Length));
        Append(new Decree(DecreeKind.Command, command));
    }

    /// <summary>Proposes a decree in the next slot, even if the window is full.</summary>
    public void Append(in Decree decree)
    {
        var slot = NextSlot;
        if (slot == learner.ChosenUpTo.Next)
        {
            _waitingSince = context.Now;
            _progressAt = context.Now;
        }
        NextSlot = slot.Next;
        Propose(slot, decree);
    }

    /// <summary>Counts this node's own acceptances that have become durable (CHECKLIST 18).</summary>
    public void CountOwnVotes()
    {
        while (_ownVotes.TryPeek(out var vote) && vote.Record <= context.PersistedUpTo)
        {
            _ownVotes.Dequeue();
            Step(context.Place, new Accepted(vote.Ballot, vote.Slot, vote.Slot));
        }
    }

    /// <summary>Counts durable acceptances of a run of slots by the member at <paramref name="place"/>.</summary>
    public void Step(int place, in Accepted accepted)
    {
        if (!IsLeading || accepted.Ballot != Ballot)
        {
            return;
        }
        var first = Slot.Max(accepted.First, learner.ChosenUpTo.Next);
        var before = learner.ChosenUpTo;
        for (var slot = first; slot <= accepted.Last && slot < NextSlot; slot = slot.Next)
        {
            if (slot <= learner.ChosenUpTo)
            {
                continue; // The vote just counted closed a gap, and the log may have trimmed the slots after it.
            }
            ref var entry = ref context.Log.At(slot);
            if (entry.Chosen || entry.Ballot != Ballot)
            {
                continue;
            }
            entry.Votes = entry.Votes.With(place);
            if (context.Quorums.IsPhase2Quorum(entry.Votes))
            {
                learner.MarkChosen(slot);
            }
        }
        if (learner.ChosenUpTo > before)
        {
            // Only a longer prefix is progress: a chosen slot cannot be applied while one before it is open.
            _progressAt = context.Now;
            _waitingSince = context.Now;
        }
    }

    /// <summary>Sends the chosen prefix to all peers, unless Accepts of this turn already carry it.</summary>
    public void Announce()
    {
        if (!IsLeading || learner.ChosenUpTo <= _announced)
        {
            return;
        }
        _announced = learner.ChosenUpTo;
        for (var place = 0; place < context.Members.Count; place++)
        {
            if (place != context.Place)
            {
                context.Output.Send(context.Members[place], new Chosen(Ballot, _announced));
            }
        }
    }

    /// <summary>Sends messages again that have had no answer for a while.</summary>
    public void Retransmit()
    {
        if (Phase == ProposerPhase.Preparing)
        {
            _promises.Retransmit();
        }
        if (IsLeading && NextSlot > learner.ChosenUpTo.Next &&
            context.Now - _progressAt >= context.Options.RetransmitInterval + learner.ExtraTime)
        {
            _progressAt = context.Now;
            for (var place = 0; place < context.Members.Count; place++)
            {
                if (_resends.TryRepeat(place, _waitingSince))
                {
                    ResendTo(place);
                }
            }
        }
    }

    /// <summary>
    /// Repeats the messages that a member has not answered: the Prepare, or the Accepts of the lowest open slots.
    /// </summary>
    public void ResendTo(int place)
    {
        if (Phase == ProposerPhase.Preparing && context.Votes(place))
        {
            _promises.Send(place);
        }
        if (!IsLeading || place == context.Place)
        {
            return;
        }
        var sent = 0;
        for (var slot = learner.ChosenUpTo.Next; slot < NextSlot && sent < ResendSlotsMax; slot = slot.Next)
        {
            ref var entry = ref context.Log.At(slot);
            if (entry.Filled && !entry.Chosen && entry.Ballot == Ballot && !entry.Votes.Contains(place))
            {
                context.Output.Send(
                    context.Members[place], new Accept(Ballot, slot, entry.Decree, learner.ChosenUpTo));
                sent++;
            }
        }
    }

    private void ProposeUnlessChosen(Slot slot, in Decree decree)
    {
        if (!(context.Log.IsFilled(slot) && context.Log.At(slot).Chosen))
        {
            Propose(slot, decree);
        }
    }

    /// <summary>Phase 2a for one slot. This node's own acceptor accepts first.</summary>
    private void Propose(Slot slot, in Decree decree)
    {
        var accept = new Accept(Ballot, slot, decree, learner.ChosenUpTo);
        var answer = acceptor.Step(accept, new Slot(ulong.MaxValue / 2), out var record);
        Check.That(answer == Answer.Yes); // This node has promised nothing above its own ballot, or it would not lead.
        _ownVotes.Enqueue(new OwnVote(record, Ballot, slot));
        _announced = learner.ChosenUpTo;
        for (var place = 0; place < context.Members.Count; place++)
        {
            if (place != context.Place)
            {
                context.Output.Send(context.Members[place], accept);
            }
        }
    }
}
