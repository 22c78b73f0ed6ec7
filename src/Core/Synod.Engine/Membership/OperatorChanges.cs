using Synod.Engine.Proofs;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// Carries out the changes of members that operators ask this node for, one at a time. A proposal is a complete list
/// with the next number, so it can be sent any number of times. It has lost when another list gets that number.
/// </summary>
/// <remarks>
/// An operator may switch a member off as soon as its removal is answered. So that answer waits until each log has a
/// leader without the member. Only the promises of the new voters show that their disks have the removal.
/// A repeated removal waits in the same way, because scripts take the refusal of an unknown member for a success.
/// </remarks>
internal sealed class OperatorChanges(
    NodeContext node, ChangeGate gate, GroupVotes votes, Action<Instant, MemberList> propose)
{
    private MemberChangeRequest? _request;
    private Instant _since;
    private MemberList? _proposed;
    private ChosenRemoval? _removal;

    /// <summary>The log has reached a new configuration.</summary>
    public void Chosen(MemberList list)
    {
        if (_proposed is not { } proposed)
        {
            return;
        }
        _proposed = null;
        if (list.RequestId == proposed.RequestId && _request!.Change is RemoveMember remove)
        {
            var member = list.Members.Last(m => m.PublicId == remove.PublicId).Id;
            _removal = new ChosenRemoval(list, member);
        }
        else if (list.RequestId == proposed.RequestId)
        {
            End().Done(list);
        }
        else if (list.Number > proposed.Number)
        {
            End().Fail(Failure.TimedOut); // A snapshot has skipped the list that would show the outcome.
        }
    }

    /// <param name="now">The time of the turn.</param>
    /// <param name="view">Null while the node knows no leader.</param>
    public void Turn(Instant now, MembershipView? view)
    {
        if (_request is null && node.Queues.MemberChanges.TryTake(out var request))
        {
            (_request, _since) = (request, now);
        }
        if (_request is null)
        {
            return;
        }
        if (view is not null && _proposed is null)
        {
            _removal ??= EarlierRemovalIn(view.List);
        }
        if (_removal is { } removal)
        {
            AwaitNewVoters(now, removal, view);
        }
        else if (now - _since >= node.Options.RequestTimeout)
        {
            Fail(_proposed is null ? Failure.NoLeader : Failure.TimedOut);
        }
        else if (view is not null && (_proposed ??= Judge(now, view)) is { } proposed)
        {
            propose(now, proposed);
        }
    }

    public void Stop()
    {
        if (_removal is { } removal && HasDropped(node.Members, removal.Member))
        {
            End().Done(removal.List); // A removed node can stop before it hears the new leader.
        }
        else if (_request is not null)
        {
            Fail(_proposed is null && _removal is null ? Failure.NotServing : Failure.Stopped);
        }
        while (node.Queues.MemberChanges.TryTake(out var request))
        {
            request.Fail(Failure.NotServing);
        }
    }

    /// <summary>Only a leader of the new voters drops a member from the list.</summary>
    private static bool HasDropped(MemberBoard log, NodeId member) => log.List?.Find(member) is null;

    private ChosenRemoval? EarlierRemovalIn(MemberList list) => _request!.Change is RemoveMember remove
        && list.Members.LastOrDefault(m => m.PublicId == remove.PublicId) is { Role: MemberRole.Leaving } member
            ? new ChosenRemoval(list, member.Id)
            : null;

    private void AwaitNewVoters(Instant now, ChosenRemoval removal, MembershipView? view)
    {
        removal.IsStored |= view is not null;
        // Group 0 drops a member after all other groups. Their reports end then.
        var isNeeded = !HasDropped(node.Members, removal.Member) && votes.MayNeed(removal.Member);
        if (removal.IsStored && !isNeeded)
        {
            End().Done(removal.List);
        }
        else if (now - _since >= node.Options.RequestTimeout)
        {
            Fail(Failure.TimedOut);
        }
    }

    private MemberList? Judge(Instant now, MembershipView view)
    {
        var (next, refusal) = MemberChangeRules.Judge(view.WithoutVerdict(), _request!.Change);
        if (next is not null && gate.RefusalOf(now, view.List, next) is { } unproved)
        {
            gate.AskFor(now, view.List, next);
            refusal = unproved;
        }
        else if (next is not null && votes.WouldKeep(view.List, next))
        {
            refusal = MemberRefusal.ChangeInProgress;
        }
        else if (next is not null)
        {
            return next with { RequestId = node.Draws.Next() | 1 };
        }
        // Some reasons pass by themselves. For example, members reconnect after each change.
        var patience = refusal switch
        {
            MemberRefusal.ChangeInProgress => node.Options.RequestTimeout / 2,
            MemberRefusal.QuorumNeedsMember or MemberRefusal.LearnerNotReady => node.Options.Replica.ElectionTimeout,
            _ => TimeSpan.Zero,
        };
        if (now - _since >= patience)
        {
            End().Refused(refusal);
        }
        return null;
    }

    private void Fail(Failure failure) => End().Fail(failure);

    private MemberChangeRequest End()
    {
        var request = _request!;
        (_request, _proposed, _removal) = (null, null, null);
        return request;
    }

    private sealed record ChosenRemoval(MemberList List, NodeId Member)
    {
        /// <summary>Whether this node has known a leader of the new voters in group 0.</summary>
        public bool IsStored { get; set; }
    }
}
