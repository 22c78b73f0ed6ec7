using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Moves;
using Synod.Registers.Repair;
using Synod.Registers.Requests;
using Synod.Registers.Scans;

namespace Synod.Registers.Membership;

/// <summary>
/// Goes through all registers for a rescan, page by page. A <see cref="PageMove"/> usually writes a whole page.
/// Otherwise a quorum lists the page. This node then writes each register that no quorum of the new members has under
/// a new ballot.
/// </summary>
internal sealed class RescanWalk(RegisterContext context, ChangeRounds rounds, ScanExchange scans, RescanSurvey survey)
{
    private const int PageKeys = 1024;

    private ulong _lastTicket = context.DrawTicket();

    /// <summary>All registers before this key are written.</summary>
    private ReadOnlyMemory<byte> _from;

    /// <summary>Whether a write has failed since the page began. The page is then listed again.</summary>
    private bool _hasFailed;

    /// <summary>Null while the walk does not run.</summary>
    private PageStage? _stage;

    public bool IsRunning => _stage is not null;

    /// <summary>The move that waits for votes, or null.</summary>
    public PageMove? Move => (_stage as Moving)?.Move;

    /// <summary>See <see cref="RescanProgress.Examined"/>.</summary>
    public long Examined { get; private set; }

    /// <summary>See <see cref="RescanProgress.Rewritten"/>.</summary>
    public long Rewritten { get; private set; }

    /// <summary>When the next turn is due.</summary>
    public Instant Next => _stage switch
    {
        Writing { Unwritten.Count: > 0 } when Writes.HasRoom => context.Now,
        Moving moving => moving.Due,
        { } stage when Writes.Count == 0 => stage.Due,
        _ => Instant.Never,
    };

    /// <summary>The writes in progress. They outlast a pause.</summary>
    private Rewrites Writes => field ??= new Rewrites(context, rounds, written => _hasFailed |= written is null);

    public void Resume()
    {
        Check.That(context.IsChanging && survey.HasQuorum);
        BeginPage(isRepeated: false);
    }

    public void Pause() => _stage = null;

    /// <summary>Takes the next registers of a member.</summary>
    public void Take(NodeId from, ulong ticket, ScanPage page)
    {
        if (_stage is Listing listing && ticket == listing.Ticket)
        {
            listing.Pages[context.Configuration.PlaceOf(from)] = page;
            if (context.Configuration.Quorums.IsPhase1Quorum(ScanExchange.ReportersOf(listing.Pages)))
            {
                _stage = Merge(listing);
            }
        }
    }

    /// <summary>Does what is due, and returns whether all registers are written.</summary>
    /// <param name="persistedUpTo">The last durable record.</param>
    public bool TryComplete(ulong persistedUpTo)
    {
        if (_stage is Moving moving)
        {
            Continue(moving, persistedUpTo);
        }
        if (_stage is Listing own && own.OwnPageAfter <= persistedUpTo)
        {
            Take(context.Self, own.Ticket, own.OwnPage);
        }
        if (_stage is Listing listing && IsDue(listing))
        {
            Ask(listing, listing.Repetitions.Repeat(context));
        }
        if (_stage is not Writing writing)
        {
            return false;
        }
        BeginWrites(writing);
        return IsDue(writing) && !TryBeginPageAfter(writing);
    }

    private bool IsDue(PageStage stage) => context.Now >= stage.Due && Writes.Count == 0;

    /// <summary>
    /// On a long link, a round that meets the write of a client delays it by several round trips. So the first pass
    /// over a page leaves out busy registers. A later one does not, because they could stay busy forever. Only a
    /// listing can tell which are busy, because a move prepares all its registers at once.
    /// </summary>
    private void BeginPage(bool isRepeated)
    {
        _hasFailed = false;
        var mayPostpone = !isRepeated && context.NearestRoundTrip() > TimeSpan.Zero;
        if (isRepeated || mayPostpone || !context.WasVoter(context.Self))
        {
            BeginListing(mayPostpone);
            return;
        }
        _stage = new Moving
        {
            MayPostpone = false,
            Move = new PageMove(context, _from, survey.HighestOldRound),
            BegunAt = context.Now,
            Due = context.Now,
        };
    }

    private void Continue(Moving moving, ulong persistedUpTo)
    {
        var move = moving.Move;
        move.TakeOwnVotes(persistedUpTo);
        moving.Due = context.Now + context.Options.ResendAfter;
        if (!move.HasEnded && !move.HasTimedOut)
        {
            return;
        }
        Rewritten += move.Registers.Count(static register => register.IsChosen);
        if (!move.HasEnded || move.HasMissedKeys)
        {
            BeginListing(mayPostpone: false);
            return;
        }
        var unwritten = new Queue<ScanEntry>(move.Registers
            .Where(register => !register.IsChosen && !IsWritten(register.Entry.Accepted, register.Holders))
            .Select(static register => register.Entry));
        Examined += move.Registers.Count;
        Rewritten += unwritten.Count;
        _stage = new Writing
        {
            MayPostpone = false,
            Unwritten = unwritten,
            Following =
                move.Page.IsLast ? default(ReadOnlyMemory<byte>?) : ScanRequest.Following(move.Page.Entries[^1].Key),
            Due = moving.BegunAt + TimeFor(move.Registers.Count),
        };
    }

    private TimeSpan TimeFor(int registers) =>
        TimeSpan.FromSeconds((double)registers / context.Options.RescanPerSecondMax);

    private void BeginListing(bool mayPostpone)
    {
        _lastTicket++;
        var listing = new Listing(context.Configuration)
        {
            MayPostpone = mayPostpone,
            Ticket = _lastTicket | RegisterRescan.TicketFlag,
            OwnPage = scans.PageOf(default, _from, PageKeys),
            OwnPageAfter = context.Acceptor.NewestRecord,
        };
        _stage = listing;
        Ask(listing, listing.Repetitions.Begin(context));
    }

    private void Ask(Listing listing, MemberSet receivers)
    {
        listing.Due = context.Now + context.Options.ResendAfter;
        MessageWriter.Scan(context.Outbox, listing.Ticket, default, _from.Span, PageKeys);
        context.Outbox.Send(receivers, after: 0);
    }

    private Writing Merge(Listing listing)
    {
        List<ScanEntry> entries = [];
        var unwritten = new Queue<ScanEntry>();
        var position = new int[listing.Pages.Length];
        while (ScanExchange.TryLowest(listing.Pages, position, out var key))
        {
            var newest = ScanExchange.TakeNewest(listing.Pages, position, key, out var holders);
            entries.Add(newest);
            if (!IsWritten(newest.Accepted, WithOwnVote(holders, newest)))
            {
                unwritten.Enqueue(newest);
            }
        }
        Examined += entries.Count;
        Rewritten += unwritten.Count;
        return new Writing
        {
            MayPostpone = listing.MayPostpone,
            Unwritten = unwritten,
            Following = MergedPage.Of(listing.Pages, _from, entries).Following,
            Due = context.Now + TimeFor(entries.Count),
        };
    }

    /// <summary>
    /// The own page is a round trip older than the others, so it can lack the write of a busy client. Without this, the
    /// rescan would outbid that client for a register that is written.
    /// </summary>
    private MemberSet WithOwnVote(MemberSet holders, in ScanEntry entry) =>
        context.Acceptor.AcceptedOf(entry.Key.Span) == entry.Accepted
        && context.Acceptor.IsDurable(KeyHash.Of(entry.Key.Span))
            ? holders.With(context.Configuration.PlaceOf(context.Self))
            : holders;

    /// <summary>
    /// Whether the new members have chosen a register. A read without a write is not enough, also for a deleted one:
    /// they could have missed the value that the old members hold.
    /// </summary>
    private bool IsWritten(Ballot newest, MemberSet holders) =>
        newest.Round > survey.HighestOldRound && context.Configuration.Quorums.IsPhase2Quorum(holders);

    private void BeginWrites(Writing writing)
    {
        while (Writes.HasRoom && writing.Unwritten.TryDequeue(out var entry))
        {
            if (writing.MayPostpone && context.Acceptor.AcceptedOf(entry.Key.Span) > entry.Accepted)
            {
                writing.HasPostponed = true; // A client has written it since. The next list probably shows it as done.
            }
            else if (!_hasFailed)
            {
                Writes.Begin(entry);
            }
        }
    }

    /// <returns>False if no page is left.</returns>
    private bool TryBeginPageAfter(Writing ended)
    {
        Check.That(ended.Unwritten.Count == 0 && Writes.Count == 0);
        if (_hasFailed || ended.HasPostponed)
        {
            BeginPage(isRepeated: true);
            return true;
        }
        if (ended.Following is not { } following)
        {
            return false;
        }
        _from = following;
        BeginPage(isRepeated: false);
        return true;
    }

    private abstract class PageStage
    {
        /// <summary>When a listing asks again, or when the limit of the rate allows the next page.</summary>
        public Instant Due { get; set; }

        /// <summary>Whether busy registers are left out.</summary>
        public required bool MayPostpone { get; init; }
    }

    private sealed class Moving : PageStage
    {
        public required PageMove Move { get; init; }

        public required Instant BegunAt { get; init; }
    }

    private sealed class Listing(Configuration configuration) : PageStage
    {
        public required ulong Ticket { get; init; }

        public required ScanPage OwnPage { get; init; }

        /// <summary>The own page counts when this record is durable.</summary>
        public required ulong OwnPageAfter { get; init; }

        public ScanPage?[] Pages { get; } = new ScanPage?[configuration.Voters.Count];

        public Repetitions Repetitions { get; } = new(configuration);
    }

    private sealed class Writing : PageStage
    {
        public required Queue<ScanEntry> Unwritten { get; init; }

        /// <summary>See <see cref="MergedPage.Following"/>.</summary>
        public required ReadOnlyMemory<byte>? Following { get; init; }

        public bool HasPostponed { get; set; }
    }
}
