using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Membership;
using Synod.Registers.Messages;

namespace Synod.Registers.Moves;

/// <summary>Reads the messages of a <see cref="PageMove"/>. The methods return false for a malformed one.</summary>
/// <param name="context">The objects that the parts of the actor share.</param>
/// <param name="rescan">Gets the votes, and learns how far a peer has come.</param>
/// <param name="isPossible">Whether the round of a ballot is plausible.</param>
internal sealed class PageMessages(RegisterContext context, RegisterRescan rescan, Func<Ballot, bool> isPossible)
{
    /// <summary>The last page of each peer, because phase 2 does not repeat its keys.</summary>
    private readonly SortedDictionary<NodeId, MovePage> _prepared = [];

    public bool TryPrepare(NodeId from, ref ByteReader reader)
    {
        if (MovePage.TryRead(ref reader) is not { } page || !isPossible(page.End) || page.First.Node != from
            || page.First.Incarnation != context.Configuration.IncarnationOf(from)
            || page.Entries.Any(entry => entry.Key.Length > context.Options.KeyBytesMax))
        {
            return false;
        }
        rescan.TakePeerPosition(from, page.From.Span);
        _prepared[from] = page;
        Answer(page, MessageKind.PagePromised, PageAcceptor.Prepare(context, page));
        return true;
    }

    public bool TryAccept(NodeId from, ulong ticket, ref ByteReader reader)
    {
        if (PageProposal.TryReadAll(ref reader) is not { } proposals)
        {
            return false;
        }
        if (!_prepared.TryGetValue(from, out var page) || page.First.Round != ticket)
        {
            return true; // As if the message were lost.
        }
        _prepared.Remove(from);
        if (proposals.Length != page.Entries.Count || PageAcceptor.TryAccept(context, page, proposals) is not { } votes)
        {
            return false;
        }
        Answer(page, MessageKind.PageAccepted, votes);
        return true;
    }

    public bool TryTakeVotes(NodeId from, MessageKind kind, ulong ticket, ulong horizon, ref ByteReader reader)
    {
        if (PageVotes.TryRead(ref reader) is not { } votes || !isPossible(votes.Refusal))
        {
            return false;
        }
        // A peer that has restarted refuses all rounds up to its mark. Otherwise it would miss the next pages too.
        context.Ballots.Next(above: votes.Refusal);
        return rescan.Move?.TryTake(from, kind, ticket, votes with { Horizon = horizon }) ?? true;
    }

    private void Answer(MovePage page, MessageKind kind, PageVotes votes)
    {
        votes.Write(MessageWriter.OfPage(context.Outbox, kind, page));
        context.Outbox.Send(page.First.Node, context.Acceptor.NewestRecord, RepairRound.OwnLane);
    }
}
