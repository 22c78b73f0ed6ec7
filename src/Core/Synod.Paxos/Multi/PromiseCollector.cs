namespace Synod.Paxos.Multi;

/// <summary>
/// Phase 1 of one ballot: asks every voter for its promise, page by page, and collects the decrees that the promises
/// report as accepted.
/// </summary>
internal sealed class PromiseCollector(ReplicaContext context, LogLearner learner)
{
    private readonly List<AcceptedEntry> _reported = [];
    private readonly Slot[] _nextPage = new Slot[context.Voters.Count];
    private readonly Repetitions _resends = new(context);
    private Ballot _ballot;
    private MemberSet _promised;
    private Instant _sentAt;

    /// <summary>The record of this node's own promise. No Prepare leaves before it is durable.</summary>
    public ulong OwnPromiseRecord { get; private set; }

    /// <summary>When phase 1 began or its last page arrived. A campaign continues as long as pages arrive.</summary>
    public Instant LastPageAt { get; private set; }

    /// <summary>The highest chosen prefix that a promise reported, or this replica's own.</summary>
    public Slot ChosenUpTo { get; private set; }

    public bool IsComplete => context.Quorums.IsPhase1Quorum(_promised);

    public void Start(Ballot ballot, ulong ownPromiseRecord)
    {
        _ballot = ballot;
        OwnPromiseRecord = ownPromiseRecord;
        LastPageAt = context.Now;
        _promised = MemberSet.Empty;
        _reported.Clear();
        ChosenUpTo = learner.ChosenUpTo;
        Array.Fill(_nextPage, learner.ChosenUpTo.Next);
        SendAll(isRepeated: false);
    }

    /// <summary>Adds one page of a promise, which is durable at its sender.</summary>
    /// <returns>True if the page completes phase 1.</returns>
    public bool Add(int place, in Promise promise)
    {
        if (_promised.Contains(place) || promise.From != _nextPage[place] ||
            (!promise.Last && promise.Through < promise.From))
        {
            return false;
        }
        LastPageAt = context.Now;
        ChosenUpTo = Slot.Max(ChosenUpTo, promise.ChosenUpTo);
        learner.Know(promise.ChosenUpTo);
        foreach (var entry in promise.Entries)
        {
            Check.That(entry.Ballot < _ballot || entry.Chosen);
            _reported.Add(entry);
        }
        if (!promise.Last)
        {
            _nextPage[place] = promise.Through.Next;
            _sentAt = context.Now;
            Send(place);
            return false;
        }
        _promised = _promised.With(place);
        return IsComplete;
    }

    /// <summary>The first slot of the next page of this node's own promise; null if there is none to read.</summary>
    public Slot? NextOwnPage() =>
        context.PersistedUpTo >= OwnPromiseRecord && !_promised.Contains(context.Place)
            ? _nextPage[context.Place]
            : null;

    /// <summary>Sends the Prepares again that have had no answer for a while.</summary>
    public void Retransmit()
    {
        if (context.Now - _sentAt >= context.Options.RetransmitInterval + learner.ExtraTime)
        {
            SendAll(isRepeated: true);
        }
    }

    /// <summary>Asks one voter for the next page of its promise, unless the promise is complete.</summary>
    public void Send(int place)
    {
        if (place != context.Place && !_promised.Contains(place))
        {
            context.Output.Send(context.Voters[place], new Prepare(_ballot, _nextPage[place]), OwnPromiseRecord);
        }
    }

    /// <summary>What the promises reported, by slot and then from the highest ballot to the lowest.</summary>
    public List<AcceptedEntry> InOrder()
    {
        _reported.Sort(static (a, b) =>
        {
            var order = a.Slot.CompareTo(b.Slot);
            order = order != 0 ? order : b.Ballot.CompareTo(a.Ballot);
            order = order != 0 ? order : a.Chosen.CompareTo(b.Chosen);
            return order != 0 ? order : a.Decree.Value.Span.SequenceCompareTo(b.Decree.Value.Span);
        });
        return _reported;
    }

    /// <summary>
    /// Whether two promises report different decrees under one ballot, which is bound to one decree (CHECKLIST 17).
    /// </summary>
    public bool HasContradiction()
    {
        var entries = InOrder();
        for (var i = 1; i < entries.Count; i++)
        {
            var (a, b) = (entries[i - 1], entries[i]);
            if (a.Slot == b.Slot && a.Ballot == b.Ballot && a.Chosen == b.Chosen && a.Decree != b.Decree)
            {
                return true;
            }
        }
        return false;
    }

    public void Clear() => _reported.Clear();

    public void Write(StateWriter writer)
    {
        writer.WriteRecordNumber(OwnPromiseRecord, context.PersistedUpTo);
        writer.WriteSince(LastPageAt, context.Now, context.Options.ElectionTimeout + learner.ExtraTime);
        writer.WriteSince(_sentAt, context.Now, context.Options.RetransmitInterval + learner.ExtraTime);
        writer.Write(_promised);
        writer.Write(ChosenUpTo);
        foreach (var next in _nextPage)
        {
            writer.Write(next);
        }
        writer.WriteNumber((ulong)_reported.Count);
        foreach (var entry in InOrder()) // Otherwise the bytes would depend on which promise came first.
        {
            writer.Write(entry.Slot);
            writer.Write(entry.Ballot);
            writer.Write(entry.Decree);
            writer.Write(entry.Chosen);
        }
    }

    public void Read(ref StateReader reader, Ballot ballot)
    {
        _ballot = ballot;
        OwnPromiseRecord = reader.ReadRecordNumber(context.PersistedUpTo);
        LastPageAt = reader.ReadSince(context.Now);
        _sentAt = reader.ReadSince(context.Now);
        _promised = reader.ReadMemberSet();
        ChosenUpTo = reader.ReadSlot();
        foreach (ref var next in _nextPage.AsSpan())
        {
            next = reader.ReadSlot();
        }
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            var slot = reader.ReadSlot();
            var accepted = reader.ReadBallot();
            var decree = reader.ReadDecree();
            _reported.Add(new AcceptedEntry(slot, accepted, decree, reader.ReadBool()));
        }
    }

    private void SendAll(bool isRepeated)
    {
        _sentAt = context.Now;
        for (var place = 0; place < context.Voters.Count; place++)
        {
            if (!isRepeated || _resends.TryRepeat(place, LastPageAt))
            {
                Send(place);
            }
        }
    }
}
