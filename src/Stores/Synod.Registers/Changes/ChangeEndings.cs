using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Changes;

/// <summary>
/// Ends the requests and forwarded changes that wait for a round. The result goes to this node's client, or to the node
/// that forwarded the change.
/// </summary>
internal sealed class ChangeEndings(RegisterContext context, ChangeApplication application)
{
    /// <summary>Ends all requests and forwarded changes of a round whose result is certain.</summary>
    public void End(KeyProposer key)
    {
        if (key.InRound > 0 && key.Pending[key.InRound - 1].IsOvertakenOwn)
        {
            key.InRound--; // It takes part in the next round, with a new number.
            application.Records.Renumber(key);
        }
        foreach (ref readonly var change in key.Pending[..key.InRound])
        {
            switch (change.Request)
            {
                case ReadRequest read when change.AwaitsTimeOfDay && read.UsesContent:
                    context.Transactions.Pause(read, change.Deadline);
                    break;
                case ReadRequest read when key.Proposer.Value is { } value && context.Transactions.TryBlock(
                    read, value, change.Deadline, application.HasExpired(context.Now, key.Key.Span, key.Hash, value)):
                    break;
                case ReadRequest read:
                    context.Counters.Reads += read.IsOfClient ? 1 : 0;
                    context.Inbox.End(read, ChangeApplication.View(
                        context.Now, key.Key.Span, key.Hash, key.Proposer.Value, key.Ages));
                    break;
                case ChangeRequest request:
                    End(request, change.Status, change.Outcome, change.Deadline);
                    break;
                case null when change.IsChange:
                    SendOutcome(change, change.Status, change.Outcome);
                    break;
                case null when change.Wish != PeerWish.None:
                    MessageWriter.Chosen(
                        context.Outbox, change.OriginTicket, key.Proposer.ValueBallot, key.Proposer.Value,
                        sendsValue: change.Wish == PeerWish.Value);
                    context.Outbox.Send(change.Id.Node, after: 0);
                    break;
                default:
                    break; // A round that only makes all acceptors equal.
            }
        }
        key.RemoveFirst(key.InRound);
    }

    /// <summary>Ends a client's change whose result is certain.</summary>
    public void End(ChangeRequest request, ChangeStatus status, ReadOnlyMemory<byte> outcome, Instant deadline)
    {
        if (status == ChangeStatus.Blocked)
        {
            context.Transactions.Blocked(request, outcome, deadline);
        }
        else if (status == ChangeStatus.Done)
        {
            context.Counters.Changes += request.IsOfClient ? 1 : 0;
            context.Inbox.End(request, outcome);
        }
        else
        {
            Fail(request, status switch
            {
                ChangeStatus.TooLarge when outcome.Span.SequenceEqual(RegisterMemory.Refusal.Span) =>
                    RegisterFailure.NoMemory,
                ChangeStatus.TooLarge => RegisterFailure.TooLarge,
                ChangeStatus.OutcomeRemoved => RegisterFailure.Unknown,
                _ => RegisterFailure.ChangeFailed,
            });
        }
    }

    /// <summary>Sends the outcome of a forwarded change to the node that forwarded it.</summary>
    public void SendOutcome(in PendingChange change, ChangeStatus status, ReadOnlyMemory<byte> outcome)
    {
        MessageWriter.Outcome(context.Outbox, change.OriginTicket, change.Id.Sequence, status, outcome.Span);
        context.Outbox.Send(change.Id.Node, after: 0);
    }

    /// <summary>Ends all pending changes whose deadline has passed.</summary>
    /// <returns>Whether one of them takes part in the current round.</returns>
    public bool GiveUpOverdue(KeyProposer key)
    {
        var isInRound = false;
        for (var place = key.Pending.Length - 1; place >= 0; place--)
        {
            var change = key.Pending[place];
            if (context.IsOver(change.Deadline, change.Lane))
            {
                isInRound |= place < key.InRound;
                key.RemoveAt(place);
                if (change.Request is { } request)
                {
                    GiveUp(change, context.TimeoutOf(request));
                }
            }
        }
        return isInRound;
    }

    /// <summary>
    /// Refuses the unsent changes of clients that have waited for so long that the owner's answer would be too late.
    /// Otherwise their outcome would be unknown.
    /// </summary>
    public void RefuseLate(KeyProposer key, TimeSpan timeOfRequest)
    {
        for (var place = key.Pending.Length - 1; place >= 0; place--)
        {
            if (key.Pending[place] is { Request: ChangeRequest { IsOfClient: true }, MayHaveHappened: false } change
                && change.Deadline < context.Now + timeOfRequest && change.Arrival + timeOfRequest < context.Now)
            {
                key.RemoveAt(place);
                GiveUp(change, context.TimeoutOf(change.Request));
            }
        }
    }

    /// <summary>Ends a pending change without a result.</summary>
    /// <param name="change">The pending change.</param>
    /// <param name="failure">The reason for the client if the change was certainly not applied.</param>
    public void GiveUp(in PendingChange change, RegisterFailure failure)
    {
        if (change.Request is { } request)
        {
            Fail(request, change.MayHaveHappened ? RegisterFailure.Unknown : failure);
        }
    }

    private void Fail(RegisterRequest request, RegisterFailure failure)
    {
        if (failure == RegisterFailure.Unknown)
        {
            context.Counters.Unknown += request.IsOfClient ? 1 : 0;
        }
        else if (request.IsOfClient)
        {
            context.Counters.Failed++;
        }
        context.Inbox.Fail(request, failure);
    }
}
