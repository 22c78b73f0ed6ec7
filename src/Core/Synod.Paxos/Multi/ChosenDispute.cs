namespace Synod.Paxos.Multi;

/// <summary>
/// Decides which member is faulty when a peer sends another decree for a slot that is chosen here. Each of the two
/// members asks the others for that slot. A member stops if a quorum of the others contradicts it.
/// </summary>
/// <remarks>
/// Without this vote, one member with damaged memory could stop every healthy member that it answers. A lost answer
/// leaves the vote open. The members also compare the effects of their commands, which would still find the faulty one.
/// </remarks>
internal sealed class ChosenDispute(ReplicaContext context)
{
    private Slot _slot;
    private MemberSet _against;

    /// <summary>Counts a peer that has sent another decree than <paramref name="own"/>, which is chosen here.</summary>
    /// <exception cref="InvariantViolatedException">A quorum of the other members contradicts this replica.</exception>
    public void Add(int place, Slot slot, in Decree own)
    {
        context.Report(ReplicaEventKind.DecreeContradicted, Ballot.None, context.Members[place]);
        if (slot < _slot)
        {
            // One vote at a time, and never for a lower slot. Otherwise two members could ask each other without end.
            return;
        }
        if (slot > _slot)
        {
            (_slot, _against) = (slot, MemberSet.Empty);
            Ask(place, own);
        }
        _against = context.Votes(place) ? _against.With(place) : _against;
        Check.That(
            !context.Quorums.IsPhase1Quorum(_against) || !context.Quorums.IsPhase2Quorum(_against),
            "a quorum of the other members has a different decree in a slot that is chosen here. "
            + "Keep the data directory for analysis, and replace this member");
    }

    /// <summary>
    /// Sends the opponent this replica's decree, so that it starts the same vote, and asks all others for theirs.
    /// </summary>
    private void Ask(int opponent, in Decree own)
    {
        for (var place = 0; place < context.Members.Count; place++)
        {
            if (place == opponent)
            {
                context.Output.Send(context.Members[place], new Learn(_slot, own));
            }
            else if (place != context.Place)
            {
                context.Output.Send(context.Members[place], new CatchUp(_slot, _slot));
            }
        }
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.Write(_slot);
        writer.Write(_against);
    }
    public void Read(ref StateReader reader)
    {
        _slot = reader.ReadSlot();
        _against = reader.ReadMemberSet();
    }
}
