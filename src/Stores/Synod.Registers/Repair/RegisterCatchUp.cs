using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Requests;
using Synod.Registers.Scans;

namespace Synod.Registers.Repair;

/// <summary>
/// Gives this node's acceptor the changes that it has missed. A pass compares digests with a quorum, lists the ballots
/// where they differ, and writes each register again for which a peer has a higher one. These writes are ordinary
/// rounds, so they need no rule of their own. If too many keys share a hash, the pass lists all ballots.
/// </summary>
/// <remarks>
/// An acknowledged change is on a quorum, so any quorum has its ballot or a higher one. A range is done when each
/// peer of a quorum has listed it, or has shown the digest that this acceptor has. After a pass, this acceptor
/// therefore has all that was acknowledged before the pass began.
/// <para>
/// If the peers have first promised a round in all registers, the pass also fetches tombstones. It is then phase 1 for
/// every register that this acceptor still lacks, and the round becomes its horizon (decision 0065).
/// </para>
/// </remarks>
internal sealed class RegisterCatchUp(RegisterContext context, ChangeRounds rounds)
{
    /// <summary>Distinguishes the tickets of its lists from those of scans and of the rescan.</summary>
    public const ulong TicketFlag = 1UL << 61;

    private const int PageKeys = 2048;

    private enum Stage
    {
        Resting,
        Listing,
        Writing,
        Syncing,
    }

    private readonly ScanPage?[] _pages = new ScanPage?[context.Configuration.Voters.Count];
    private readonly RangeAnswer?[] _answers = new RangeAnswer?[context.Configuration.Voters.Count];
    private readonly Queue<ScanEntry> _missed = new();
    private readonly Repetitions _repetitions = new(context.Configuration);
    private readonly Instant _createdAt = context.Now;

    /// <summary>Null while the pass lists all keys in their order.</summary>
    private RangeSearch? _search;
    private bool _hasCompared;
    private Stage _stage;
    private Instant _due;
    private Instant _drainedAt;
    private bool _isWantedAgain;
    private ulong _ticket;
    private ReadOnlyMemory<byte> _from;
    private ReadOnlyMemory<byte>? _next;
    private bool _hasFailed;
    private ulong _durableAfter;

    /// <summary>The horizon that the pass establishes; 0 for none.</summary>
    private ulong _horizon;

    /// <summary>Whether the disk is full. The rest of the journal is then needed for deletions.</summary>
    public bool IsPaused { get; set; }

    public bool CanRun => IsEnabled && !IsPaused;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => !CanRun || _stage == Stage.Syncing || !Writes.HasRoom
        || (Writes.Count > 0 && _missed.Count == 0)
        ? Instant.Never
        : Due;

    private Rewrites Writes => field ??= new Rewrites(context, rounds, Written);

    private Instant Due => _drainedAt > context.Now ? _drainedAt
        : _stage == Stage.Resting && context.Horizons.Wanted != 0 ? context.Now
        : _due;

    /// <summary>While the members change, the rescan writes the registers.</summary>
    private bool IsEnabled => context.Options.CatchUpEvery is not null && context.IsMember && !context.IsChanging;

    /// <summary>This node may have missed changes, for example because a link has come up.</summary>
    public void Request()
    {
        // A pass that has compared nothing yet begins again, because its answers can be of any age.
        _stage = _hasCompared ? _stage : Stage.Resting;
        var hasBegun = _stage != Stage.Resting;
        (_isWantedAgain, _due) = (_isWantedAgain || hasBegun, hasBegun ? _due : default);
    }

    /// <summary>Takes the next registers of a peer.</summary>
    public void Take(NodeId from, ulong ticket, ScanPage page)
    {
        if (_stage == Stage.Listing && ticket == _ticket && _search is null)
        {
            _pages[context.Configuration.PlaceOf(from)] = page;
            CompareIfListed();
        }
    }

    /// <summary>Takes the digests and registers of a peer. Returns false if no correct peer sends them.</summary>
    public bool TryTake(NodeId from, ulong ticket, RangeAnswer answer)
    {
        if (_stage != Stage.Listing || ticket != _ticket)
        {
            return true;
        }
        if (_search is null || !answer.Fits(_search.Asked))
        {
            return false;
        }
        var place = context.Configuration.PlaceOf(from);
        (_answers[place], _pages[place]) = (answer, answer.Page);
        CompareIfListed();
        return true;
    }

    /// <summary>Does what is due.</summary>
    /// <param name="persistedUpTo">The last durable record.</param>
    public void Turn(ulong persistedUpTo)
    {
        if (!CanRun || context.Now < Due)
        {
            return;
        }
        switch (_stage)
        {
            case Stage.Resting when context.FollowsRescan && (_drainedAt = _createdAt + LongestQueue()) > context.Now:
                break; // A rescan ends without its slowest receiver, so values for this node may still be on their way.
            case Stage.Resting:
                context.Counters.CatchUpsBegun++;
                (_search, _hasCompared) = (new RangeSearch(context.Acceptor.Digests), false);
                context.PromiseAll(_horizon = context.Horizons.Wanted);
                BeginPage(default);
                break;
            case Stage.Listing:
                Ask(_repetitions.Repeat(context));
                break;
            case Stage.Writing:
                Write();
                break;
        }
        if (_stage == Stage.Syncing && _durableAfter <= persistedUpTo)
        {
            context.Counters.CatchUps++;
            context.Counters.LastCompleteCatchUp = context.Counters.CatchUpsBegun;
            context.Horizons.RaiseOwn(_horizon);
            _due = _isWantedAgain ? context.Now : context.Now + context.Options.CatchUpEvery!.Value;
            (_stage, _isWantedAgain) = (Stage.Resting, false);
        }
    }

    /// <summary>How long a value can take that waits in a bulk lane; zero if none waits.</summary>
    private TimeSpan LongestQueue() => context.Configuration.Voters
        .Select(peer => context.Links.DelayOf(peer, PeerLane.Bulk))
        .Max(delay => delay.Queued > TimeSpan.Zero ? delay.BeforeReplace + context.Options.ResendAfter : default);

    private void BeginPage(ReadOnlyMemory<byte> from)
    {
        Array.Clear(_pages);
        Array.Clear(_answers);
        (_stage, _from, _hasFailed, _ticket) = (Stage.Listing, from, false, context.DrawTicket() | TicketFlag);
        CompareIfListed(); // This node alone can be a quorum.
        if (_stage == Stage.Listing)
        {
            Ask(_repetitions.Begin(context));
        }
    }

    private void ListAll()
    {
        (_search, _horizon) = (null, 0); // A list is no promise.
        context.Horizons.Abandon();
        BeginPage(default);
    }

    private void Ask(MemberSet receivers)
    {
        _due = context.Now + context.Options.ResendAfter;
        if (_search is null)
        {
            MessageWriter.Scan(context.Outbox, _ticket, default, _from.Span, PageKeys);
            context.Outbox.Send(receivers, after: 0);
        }
        else
        {
            MessageWriter.Compare(context.Outbox, _ticket, _search.Asked, _horizon);
            context.Outbox.Send(receivers.Intersect(context.Peers.Connected), after: 0);
        }
    }

    private void CompareIfListed()
    {
        var reporters = ScanExchange.ReportersOf(_pages).With(context.Configuration.PlaceOf(context.Self));
        if (!context.Configuration.Quorums.IsPhase1Quorum(reporters))
        {
            return;
        }
        _hasCompared = true;
        if (!TryCompare())
        {
            ListAll();
            return;
        }
        var position = new int[_pages.Length];
        ReadOnlyMemory<byte> last = default;
        while (ScanExchange.TryLowest(_pages, position, out var key))
        {
            var removed = RemovalOf(key, position);
            var newest = ScanExchange.TakeNewest(_pages, position, last = key, out _);
            newest = removed > newest.Accepted ? new ScanEntry(key, removed, HasPayload: false) : newest;
            // A horizon must not stand in for a tombstone that still exists, because that has the record of its change.
            newest = newest with { HasPayload = newest.HasPayload || _horizon != 0 };
            if (Lacks(newest))
            {
                _missed.Enqueue(newest);
            }
        }
        var isLast = Array.TrueForAll(_pages, static page => page is null or { IsLast: true });
        _next = isLast ? default(ReadOnlyMemory<byte>?) : ScanRequest.Following(last);
        (_stage, _due) = (Stage.Writing, context.Now);
    }

    /// <summary>A peer with a horizon can have removed registers, so those of this acceptor count too.</summary>
    private bool TryCompare()
    {
        List<ScanEntry>? held = Array.Exists(_pages, static page => page?.Horizon > 0) ? [] : null;
        if (_search?.TryCompare([.. _answers.OfType<RangeAnswer>()], held) == false)
        {
            return false;
        }
        if (held is not null)
        {
            var isLast = _search is not null
                || context.Acceptor.List(default, _from.Span, PageKeys, ScanExchange.PageBytesMax, held);
            held.Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
            _pages[context.Configuration.PlaceOf(context.Self)] = new ScanPage(held, isLast);
        }
        return true;
    }

    /// <summary>For a key of the own page: the highest horizon of the peers that lack it, as a ballot.</summary>
    private Ballot RemovalOf(ReadOnlyMemory<byte> key, int[] position)
    {
        var horizon = 0UL;
        for (var place = 0; place < _pages.Length; place++)
        {
            horizon = Has(place) ? horizon : Math.Max(horizon, _pages[place]?.Horizon ?? 0);
        }
        return Has(context.Configuration.PlaceOf(context.Self)) ? new RegisterFloor(horizon).Absent.Promised : default;

        bool Has(int place) => _pages[place] is { } page && position[place] < page.Entries.Count
            && page.Entries[position[place]].Key.Span.SequenceEqual(key.Span);
    }

    /// <summary>An entry without a payload equals a register that the acceptor does not hold.</summary>
    private bool Lacks(in ScanEntry entry) => HorizonRule.MustFetch(
        context.Acceptor.AcceptedOf(entry.Key.Span), entry.Accepted, isNeeded: entry.HasPayload || entry.IsUnfinished);

    private void Write()
    {
        while (Writes.HasRoom && _missed.TryDequeue(out var entry))
        {
            if (Lacks(entry)) // A change that was on its way may have arrived.
            {
                Writes.Begin(entry);
            }
        }
        if (Writes.Count > 0)
        {
            return;
        }
        if ((_hasFailed ? _from : _next) is { } from)
        {
            BeginPage(from);
        }
        else if (_search?.TryAdvance() == true)
        {
            BeginPage(default);
        }
        else
        {
            (_stage, _durableAfter) = (Stage.Syncing, context.Acceptor.NewestRecord);
        }
    }

    /// <summary>A quorum can choose the value without this acceptor, so the acceptor is checked again.</summary>
    private void Written(ScanEntry? written)
    {
        if (written is { } entry && !Lacks(entry))
        {
            context.Counters.CaughtUp++;
            return;
        }
        _missed.Clear();
        (_hasFailed, _due) = (true, context.Now + context.Options.ResendAfter);
    }
}
