using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Expiry;
using Synod.Registers.Scans;

namespace Synod.Registers.Moves;

/// <summary>
/// Gives the entries of a <see cref="MovePage"/> to this node's acceptor as ordinary requests. The votes count when
/// <see cref="RegisterAcceptor.NewestRecord"/> is durable.
/// </summary>
internal static class PageAcceptor
{
    public static PageVotes Prepare(RegisterContext context, MovePage page)
    {
        context.Ballots.Cover(page.End);
        var votes = new PageVote[page.Entries.Count];
        var refusal = Ballot.None;
        var held = 0;
        foreach (var (i, entry) in page.Entries.Index())
        {
            var accepted = context.Acceptor.AcceptedOf(entry.Key.Span);
            held += accepted.IsNone ? 0 : 1;
            var known = new Report(context.Self, accepted, null);
            if (entry.IsPrepared && context.Acceptor.Step(entry.Key.Span, new Prepare(page.BallotOf(i)), known)
                is { Kind: ReplyKind.Nack } nack)
            {
                refusal = Ballot.Max(refusal, nack.Promised);
            }
            else if (accepted.IsNone)
            {
                votes[i] = PageVote.Empty;
            }
            else if (accepted == entry.Accepted)
            {
                votes[i] = PageVote.Same;
            }
        }
        return new PageVotes(votes, HasMoreThan(held, context.Acceptor, page), refusal);
    }

    /// <returns>Null if no correct proposer sends these values.</returns>
    public static PageVotes? TryAccept(RegisterContext context, MovePage page, PageProposal?[] proposals)
    {
        var votes = new PageVote[page.Entries.Count];
        foreach (var (i, entry) in page.Entries.Index())
        {
            if (proposals[i] is not { } proposal || (proposal.Value ?? ValueOf(context, entry)) is not { } value)
            {
                continue;
            }
            var hash = KeyHash.Of(entry.Key.Span);
            var accept = new Accept(page.BallotOf(i), value, Ballot.None);
            if (!context.Acceptor.TryStep(entry.Key.Span, hash, accept, out var reply))
            {
                return null;
            }
            votes[i] = reply.Kind == ReplyKind.Accepted ? PageVote.Accepted : PageVote.None;
            if (proposal.Age is { } age && ContentHead.TryRead(value.Span, out var head))
            {
                context.Expiries.TryRaise(context.Now, entry.Key.Span, hash, new Age(head.ExpiryStamp, age, null));
            }
        }
        return new PageVotes(votes);
    }

    /// <summary>A ballot has one value in a register. Returns null if this acceptor holds another ballot.</summary>
    private static Value? ValueOf(RegisterContext context, in MoveEntry entry) =>
        context.Acceptor.Find(entry.Key.Span) is var state && state.AcceptedBallot == entry.Accepted
            ? state.AcceptedValue
            : null;

    /// <summary>Whether the acceptor has more than a number of registers in the range of a page.</summary>
    private static bool HasMoreThan(int count, RegisterAcceptor acceptor, MovePage page)
    {
        List<ScanEntry> own = [];
        acceptor.List(prefix: [], page.From.Span, count + 1, int.MaxValue, own);
        return own.Count > count && (page.IsLast || own[^1].Key.Span.SequenceCompareTo(page.Entries[^1].Key.Span) <= 0);
    }
}
