namespace Synod.Paxos.Multi;

/// <summary>What a replica knows of one slot.</summary>
internal struct SlotEntry
{
    /// <summary>
    /// The highest ballot accepted here; none if the decree was learned from a peer or there is no decree.
    /// </summary>
    public Ballot Ballot;

    /// <summary>The decree that was accepted or learned.</summary>
    public Decree Decree;

    /// <summary>The number of the journal record that contains the decree.</summary>
    public ulong Record;

    /// <summary>Whether there is a decree.</summary>
    public bool Filled;

    /// <summary>Whether the decree is known to be chosen.</summary>
    public bool Chosen;

    /// <summary>
    /// While this node leads: the members that have durably accepted <see cref="Decree"/> under its ballot.
    /// </summary>
    public MemberSet Votes;
}

/// <summary>
/// The slots in memory: a ring with all slots above <see cref="Floor"/>. Slots up to the floor are chosen, and their
/// decrees are only in the journal or in a snapshot.
/// </summary>
internal sealed partial class SlotLog
{
    private SlotEntry[] _ring = new SlotEntry[64];

    /// <summary>The last slot that was removed from memory.</summary>
    public Slot Floor { get; private set; }

    /// <summary>The highest slot that was ever used.</summary>
    public Slot Top { get; private set; }

    /// <summary>Bytes of the decrees in memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>Bytes of the decrees above the chosen prefix.</summary>
    public long OpenBytes { get; private set; }

    /// <summary>The entry of a slot above the floor; grows the ring as needed.</summary>
    public ref SlotEntry At(Slot slot)
    {
        Check.That(slot > Floor);
        if (slot > Top)
        {
            Grow(slot);
            Top = slot;
        }
        return ref _ring[slot.Number & (ulong)(_ring.Length - 1)];
    }

    /// <summary>Whether the slot has a decree in memory. Does not create an entry.</summary>
    public bool IsFilled(Slot slot) => slot > Floor && slot <= Top && At(slot).Filled;

    /// <summary>Whether the decrees above the chosen prefix stay within a limit if this one is added.</summary>
    public bool FitsOpen(Slot slot, in Decree decree, long bytesMax)
    {
        var added = decree.Value.Length - (IsFilled(slot) ? At(slot).Decree.Value.Length : 0);
        return added <= 0 || OpenBytes + added <= bytesMax;
    }

    /// <summary>Puts a decree into a slot.</summary>
    public void Fill(Slot slot, Ballot ballot, in Decree decree, ulong record)
    {
        ref var entry = ref At(slot);
        var added = decree.Value.Length - (entry.Filled ? entry.Decree.Value.Length : 0);
        Bytes += added;
        OpenBytes += added; // Up to the chosen prefix, a decree is only replaced by an equal one, which adds 0.
        entry.Ballot = ballot;
        entry.Decree = decree;
        entry.Record = record;
        entry.Filled = true;
        entry.Votes = MemberSet.Empty;
    }

    /// <summary>Stops counting a slot as open, because the chosen prefix now includes it.</summary>
    public void Close(Slot slot)
    {
        OpenBytes -= At(slot).Decree.Value.Length;
        Check.That(OpenBytes >= 0);
    }

    /// <summary>Removes all slots up to <paramref name="slot"/>, which must be chosen.</summary>
    public void RaiseFloor(Slot slot)
    {
        while (Floor < slot)
        {
            var next = Floor.Next;
            ref var entry = ref At(next);
            Check.That(entry.Chosen);
            Bytes -= entry.Decree.Value.Length;
            entry = default;
            Floor = next;
        }
    }

    /// <summary>
    /// Removes all slots up to <paramref name="slot"/>, chosen or not, because a snapshot replaces them.
    /// </summary>
    public void JumpFloor(Slot slot, Slot chosenUpTo)
    {
        Check.That(slot >= Floor);
        for (var s = Floor.Number + 1; s <= Math.Min(slot.Number, Top.Number); s++)
        {
            ref var entry = ref _ring[s & (ulong)(_ring.Length - 1)];
            var bytes = entry.Filled ? entry.Decree.Value.Length : 0;
            Bytes -= bytes;
            OpenBytes -= s > chosenUpTo.Number ? bytes : 0;
            entry = default;
        }
        Floor = slot;
        Top = Slot.Max(Top, slot);
    }

    /// <summary>Empties all slots above the chosen prefix.</summary>
    public void DiscardAbove(Slot chosenUpTo)
    {
        for (var slot = chosenUpTo.Next; slot <= Top; slot = slot.Next)
        {
            At(slot) = default;
        }
        (Top, Bytes, OpenBytes) = (chosenUpTo, Bytes - OpenBytes, 0);
    }

    private void Grow(Slot slot)
    {
        var needed = checked((int)(slot.Number - Floor.Number)) + 1;
        if (needed <= _ring.Length)
        {
            return;
        }
        var size = _ring.Length;
        while (size < needed)
        {
            size = checked(size * 2);
        }
        var larger = new SlotEntry[size];
        for (var s = Floor.Number + 1; s <= Top.Number; s++)
        {
            larger[s & (ulong)(size - 1)] = _ring[s & (ulong)(_ring.Length - 1)];
        }
        _ring = larger;
    }
}
