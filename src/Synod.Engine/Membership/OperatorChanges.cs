using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// Carries out the changes of members that operators ask this node for, one at a time. A proposal is a complete list
/// with the next number, so it can be sent any number of times. It has lost when another list gets that number.
/// </summary>
internal sealed class OperatorChanges(NodeContext node, Action<Instant, MemberList> propose)
{
    private MemberChangeRequest? _request;
    private Instant _since;
    private MemberList? _proposed;

    /// <summary>The log has reached a new configuration.</summary>
    public void Chosen(MemberList list)
    {
        if (_proposed is not { } proposed)
        {
            return;
        }
        _proposed = null;
        if (list.RequestId == proposed.RequestId)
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
        if (now - _since >= node.Options.RequestTimeout)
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
        if (_request is not null)
        {
            Fail(_proposed is null ? Failure.NotServing : Failure.Stopped);
        }
        while (node.Queues.MemberChanges.TryTake(out var request))
        {
            request.Fail(Failure.NotServing);
        }
    }

    private MemberList? Judge(Instant now, MembershipView view)
    {
        var (next, refusal) = MemberChangeRules.Judge(view, _request!.Change);
        if (next is not null)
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
        (_request, _proposed) = (null, null);
        return request;
    }
}
