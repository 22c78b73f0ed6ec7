using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Expiry;
using Synod.Registers.Messages;
using Synod.Registers.Scans;

namespace Synod.Registers.Moves;

/// <summary>
/// Writes the next registers of this node again, with one message for each phase and peer (decision 0012). It makes
/// one attempt and repeats nothing. The rescan writes what is left in single rounds.
/// </summary>
internal sealed class PageMove
{
    private const int ValueBytesMax = 512 << 10;

    private readonly record struct OwnVotes(ulong After, MessageKind Kind, PageVotes Votes);

    private readonly RegisterContext _context;
    private readonly Queue<OwnVotes> _ownVotes = new();
    private MemberSet _promisers;
    private MemberSet _acceptors;
    private Instant _deadline;

    /// <summary>Begins phase 1.</summary>
    /// <param name="context">The objects that the parts of the actor share.</param>
    /// <param name="from">The first possible key.</param>
    /// <param name="highestOldRound">A register above it is probably done. A Prepare would outbid its client.</param>
    public PageMove(RegisterContext context, ReadOnlyMemory<byte> from, ulong highestOldRound)
    {
        _context = context;
        List<ScanEntry> own = [];
        var isLast = context.Acceptor.List([], from.Span, MovePage.EntriesMax, ScanExchange.PageBytesMax, own);
        var above = Ballot.None with { Round = Math.Max(highestOldRound, context.Acceptor.HighestRound) };
        List<MoveEntry> entries = [];
        var room = Math.Min(ValueBytesMax, context.Options.PayloadBytesMax);
        foreach (var entry in own)
        {
            var isPrepared =
                entry.Accepted.Round <= highestOldRound && entry.Length <= context.Options.ShortValueBytesMax;
            room -= isPrepared ? entry.Length : 0;
            entries.Add(new MoveEntry(entry.Key, entry.Accepted, isPrepared));
            Registers.Add(new MovedRegister(context, entry));
            if (room < 0)
            {
                break;
            }
        }
        Page = new MovePage(context.Ballots.Next(above), from, entries, isLast && entries.Count == own.Count);
        context.Ballots.Next(above: Page.End); // No other round may use the ballots of the page.
        Prepare();
    }

    public MovePage Page { get; }

    public List<MovedRegister> Registers { get; } = [];

    /// <summary>Whether this node has missed a register in the range of the page.</summary>
    public bool HasMissedKeys { get; private set; }

    /// <summary>Whether a quorum has answered in both phases.</summary>
    public bool HasEnded => _context.Configuration.Quorums.IsPhase2Quorum(_acceptors);

    public bool HasTimedOut => _context.IsOver(_deadline, RepairRound.OwnLane);

    private bool IsPrepared => _context.Configuration.Quorums.IsPhase1Quorum(_promisers);

    /// <returns>False if no correct peer sends the votes.</returns>
    public bool TryTake(NodeId from, MessageKind kind, ulong ticket, PageVotes votes)
    {
        if (ticket != Page.First.Round || kind != (IsPrepared ? MessageKind.PageAccepted : MessageKind.PagePromised))
        {
            return true;
        }
        if (votes.Votes.Length != Registers.Count)
        {
            return false;
        }
        foreach (var (register, vote) in Registers.Zip(votes.Votes))
        {
            register.Take(from, vote, votes.Horizon);
        }
        var place = _context.Configuration.PlaceOf(from);
        if (IsPrepared)
        {
            _acceptors = _acceptors.With(place);
            return true;
        }
        _promisers = _promisers.With(place);
        HasMissedKeys |= votes.HasOtherKeys;
        if (IsPrepared)
        {
            Propose();
        }
        return true;
    }

    /// <summary>Counts the votes of this node's acceptor whose records are durable.</summary>
    public void TakeOwnVotes(ulong persistedUpTo)
    {
        while (_ownVotes.TryPeek(out var own) && own.After <= persistedUpTo)
        {
            _ownVotes.Dequeue();
            Check.That(TryTake(_context.Self, own.Kind, Page.First.Round, own.Votes));
        }
    }

    private void Prepare()
    {
        foreach (var (i, _) in Page.Entries.Index().Where(static entry => entry.Item.IsPrepared))
        {
            Registers[i].Prepare(Page.BallotOf(i));
        }
        Page.Write(MessageWriter.OfPage(_context.Outbox, MessageKind.PreparePage, Page));
        _context.Outbox.Send(_context.Peers.Connected, _context.Ballots.Record, RepairRound.OwnLane);
        AwaitVotes(MessageKind.PagePromised, PageAcceptor.Prepare(_context, Page));
    }

    private void Propose()
    {
        Registers.ForEach(static register => register.ProposeIfPrepared());
        foreach (var (place, peer) in _context.Configuration.Voters.Index())
        {
            if (_context.Peers.Connected.Contains(place))
            {
                var proposals = ProposalsFor(peer);
                var hasAges = Array.Exists(proposals, static proposal => proposal?.Age is not null);
                PageProposal.WriteAll(MessageWriter.OfPage(_context.Outbox, MessageKind.AcceptPage, Page), proposals);
                _context.Outbox.Send(peer, hasAges ? _context.Acceptor.RecordRunningTime() : 0, RepairRound.OwnLane);
            }
        }
        AwaitVotes(MessageKind.PageAccepted, PageAcceptor.TryAccept(_context, Page, ProposalsFor(_context.Self))!);
    }

    /// <summary>An old voter without an answer probably has the values. Otherwise its catch-up fetches them.</summary>
    private PageProposal?[] ProposalsFor(NodeId voter)
    {
        var place = _context.Configuration.PlaceOf(voter);
        var probablyHasAll = !_promisers.Contains(place) && _context.WasVoter(voter);
        return [.. Registers.Select(ProposalOf)];

        PageProposal? ProposalOf(MovedRegister register)
        {
            if (!register.IsProposed)
            {
                return null;
            }
            var hasValue = probablyHasAll || register.Holders.Contains(place);
            return hasValue ? PageProposal.OfKnownValue : new PageProposal(register.Value, AgeOf(register));
        }
    }

    /// <summary>The count of a register that has changed since can belong to another time to live.</summary>
    private TimeSpan? AgeOf(MovedRegister register) =>
        _context.Acceptor.AcceptedOf(register.Entry.Key.Span) == register.Entry.Accepted
            ? AgeMessages.RecordedAgeOf(_context, register.Entry.Key.Span)?.Least
            : null;

    private void AwaitVotes(MessageKind kind, PageVotes own)
    {
        _deadline = _context.Now + _context.Options.ForwardPatienceMax;
        _ownVotes.Enqueue(new OwnVotes(_context.Acceptor.NewestRecord, kind, own));
    }
}
