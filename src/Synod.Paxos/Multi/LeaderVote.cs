namespace Synod.Paxos.Multi;

/// <summary>
/// Lets a follower learn its forwarded command one round trip earlier, if it and the leader are a quorum. The leader
/// sends its own Accepted to that follower, which adds its own vote (Lamport 2001, §2.3: any learner can count votes).
/// </summary>
/// <remarks>
/// The follower then knows more than the leader, so reads must wait for that slot too. The leader therefore sends its
/// vote only for its single open slot, which excludes heavy load. See docs/decisions/0035.
/// </remarks>
internal sealed class LeaderVote(ReplicaContext context, LogLearner learner, LogProposer proposer)
{
    /// <summary>At the leader: the latest forwarded command, until the vote is sent.</summary>
    private (Ballot Ballot, Slot Slot, NodeId From) _forwarded;

    /// <summary>At the leader: the last slot for which it has sent its vote.</summary>
    private Slot _sent;

    /// <summary>At a follower: the leader's vote, until the follower's own acceptance is durable.</summary>
    private (Ballot Ballot, Slot Slot) _received;

    /// <summary>The highest slot that any replica can have learned under this leader's ballot.</summary>
    public Slot ReadIndex => Slot.Max(learner.ChosenUpTo, _sent);

    /// <summary>This leader has just taken a command that a peer forwarded.</summary>
    public void TakeForwarded(in Sender from)
    {
        if (IsOnlyOpen(learner.ChosenUpTo.Next) && IsQuorumWith(from))
        {
            _forwarded = (proposer.Ballot, learner.ChosenUpTo.Next, from.Node);
        }
    }

    /// <summary>Sends this leader's vote once it is durable, unless the slot is chosen or others are open.</summary>
    public void SendIfDurable()
    {
        var (ballot, slot, follower) = _forwarded;
        if (ballot != proposer.Ballot || !IsOnlyOpen(slot))
        {
            _forwarded = default;
        }
        else if (IsDurable(ballot, slot))
        {
            context.Output.SendAccepted(follower, ballot, slot, after: 0);
            (_forwarded, _sent) = (default, slot);
        }
    }

    /// <summary>Takes the vote of a ballot's owner. It also states that all earlier slots are chosen.</summary>
    public void Step(in Sender from, in Accepted vote)
    {
        if (IsQuorumWith(from))
        {
            _received = (vote.Ballot, vote.First);
            LearnIfDurable();
        }
    }

    /// <summary>Counts this follower's own vote, but only after it is durable (CHECKLIST 18).</summary>
    public void LearnIfDurable()
    {
        if (IsDurable(_received.Ballot, _received.Slot))
        {
            learner.ChosenUnder(_received.Ballot, _received.Slot);
            _received = default;
        }
    }

    /// <summary>Omits slots that are chosen, so that equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        var received = _received.Slot > learner.ChosenUpTo ? _received : default;
        writer.Write(_forwarded.Ballot);
        writer.Write(_forwarded.Slot);
        writer.Write(_forwarded.From);
        writer.Write(ReadIndex);
        writer.Write(received.Ballot);
        writer.Write(received.Slot);
    }

    public void Read(ref StateReader reader)
    {
        _forwarded = (reader.ReadBallot(), reader.ReadSlot(), reader.ReadNodeId());
        _sent = reader.ReadSlot();
        _received = (reader.ReadBallot(), reader.ReadSlot());
    }

    private bool IsOnlyOpen(Slot slot) =>
        proposer.IsLeading && slot == learner.ChosenUpTo.Next && slot.Next == proposer.NextSlot;

    private bool IsQuorumWith(in Sender peer) =>
        context.PlaceOf(peer) is var place && context.Votes(place) && context.Votes(context.Place)
        && context.Quorums.IsPhase2Quorum(MemberSet.Empty.With(context.Place).With(place));

    /// <summary>An acceptance under another ballot does not count, even with the same decree (CHECKLIST 16).</summary>
    private bool IsDurable(Ballot ballot, Slot slot) =>
        context.Log.IsFilled(slot) && context.Log.At(slot).Ballot == ballot
        && context.Log.At(slot).Record <= context.PersistedUpTo;
}
