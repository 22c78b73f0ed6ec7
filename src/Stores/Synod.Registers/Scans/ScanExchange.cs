using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Copies;
using Synod.Registers.Core;
using Synod.Registers.Membership;
using Synod.Registers.Messages;
using Synod.Registers.Reads;
using Synod.Registers.Requests;

namespace Synod.Registers.Scans;

/// <summary>
/// Lists keys in order. Every acceptor of a quorum sends its next keys. Each acknowledged key is in the state of at
/// least one of them. The union of their pages is therefore complete up to the page that ends first.
/// </summary>
internal sealed class ScanExchange
{
    /// <summary>The most entries of a page, deleted registers included.</summary>
    private const int PageEntriesMax = 4096;

    /// <summary>
    /// The smallest limit for the entries of a page. Otherwise deleted registers could fill many small pages, and a
    /// client would need many scans.
    /// </summary>
    private const int PageEntriesMin = 64;

    /// <summary>A page gets no further key above this size.</summary>
    internal const int PageBytesMax = 128 << 10;

    private readonly record struct OwnPage(ulong After, ulong Ticket, ScanPage Page);

    private readonly RegisterContext _context;
    private readonly ReadExchange _reads;
    private readonly AttemptTable<ScanAttempt> _attempts;
    private readonly Queue<OwnPage> _ownPages = new();
    private readonly Action<ScanAttempt> _continue;

    /// <summary>Empty between calls. A new list for each page would allocate three times its size.</summary>
    private readonly List<ScanEntry> _listed = [];

    public ScanExchange(RegisterContext context, ReadExchange reads)
    {
        _context = context;
        _reads = reads;
        _attempts = new AttemptTable<ScanAttempt>(context.DrawTicket(), () => new ScanAttempt(context.Configuration));
        _continue = Continue;
        OfCopy = new CopyScans(context, this);
    }

    /// <summary>Takes the scans that this node may answer from its own copy.</summary>
    public CopyScans OfCopy { get; }

    /// <summary>When the next turn is due.</summary>
    public Instant Next => Instant.Min(_attempts.NextDue, OfCopy.Next);

    /// <summary>Begins a scan.</summary>
    public void Add(ScanRequest request)
    {
        var scan = Rent(request);

        // A page costs each acceptor much work, so the other peers are asked only if a quorum does not answer soon.
        var quorum = _context.Peers.ChooseQuorum();
        scan.Unasked = quorum.ComplementIn(scan.Repetitions.Begin(_context));
        Ask(scan, quorum, _context.Options.ReadPatience);
    }

    /// <summary>Ends a scan that needs no pages of peers.</summary>
    public void Complete(ScanRequest request, CopyPage page)
    {
        var scan = Rent(request);
        scan.Found.AddRange(page.Found);
        scan.Last = page.Last;
        ReadUnproven(scan);
    }

    /// <summary>The next registers in this node's acceptor.</summary>
    public ScanPage PageOf(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from, int countMax)
    {
        var count = Math.Clamp(countMax, PageEntriesMin, PageEntriesMax);
        var isLast = _context.Acceptor.List(prefix.Span, from.Span, count, PageBytesMax, _listed);
        var page = new ScanPage(_listed.ToArray(), isLast);
        _listed.Clear();
        return page;
    }

    /// <summary>Takes the page of an acceptor.</summary>
    public void Take(NodeId from, ulong ticket, ScanPage page)
    {
        if (_attempts.Find(ticket) is { IsMerged: false } scan)
        {
            scan.Pages[_context.Configuration.PlaceOf(from)] = page;
            if (_context.Configuration.Quorums.IsPhase1Quorum(scan.Answers))
            {
                _context.Peers.Prefer(scan.Answers);
                Merge(scan);
                ReadUnproven(scan);
            }
        }
    }

    /// <summary>Takes the result of a read that shows whether a key exists.</summary>
    public void TakeRead(ulong ticket, int place, bool exists)
    {
        if (_attempts.Find(ticket) is { } scan)
        {
            scan.Found[place] = (scan.Found[place].Key, exists);
            scan.ReadsAwaited--;
            EndIfComplete(scan);
        }
    }

    /// <summary>Fails a scan because one of its reads has failed.</summary>
    public void TakeFailure(ulong ticket, RegisterFailure failure)
    {
        if (_attempts.Find(ticket) is { } scan)
        {
            Fail(scan, failure);
        }
    }

    /// <summary>Continues scans that are due, and takes the pages of this node's acceptor that are durable.</summary>
    /// <param name="persistedUpTo">The last durable record. An acceptor reports durable states only.</param>
    public void Turn(ulong persistedUpTo)
    {
        OfCopy.Turn(persistedUpTo);
        _attempts.ContinueDue(_context.Now, _continue);
        while (_ownPages.TryPeek(out var own) && own.After <= persistedUpTo)
        {
            _ownPages.Dequeue();
            Take(_context.Self, own.Ticket, own.Page);
        }
    }

    /// <summary>Fails all scans in progress.</summary>
    public void Stop()
    {
        OfCopy.TakeAll().ForEach(request => _context.Inbox.Fail(request, RegisterFailure.NotServing));
        while (_attempts.Count > 0)
        {
            Fail(_attempts.Active[0], RegisterFailure.NotServing);
        }
    }

    /// <summary>Ends all scans in progress. Those of clients begin again under the next configuration.</summary>
    public void Park(ParkedRequests parked)
    {
        parked.Reads.AddRange(OfCopy.TakeAll());
        while (_attempts.Count > 0)
        {
            parked.Reads.Add(_attempts.Active[0].Request);
            Release(_attempts.Active[0]);
        }
    }

    private ScanAttempt Rent(ScanRequest request)
    {
        var scan = _attempts.Rent();
        scan.Request = request;
        scan.Deadline = _context.Now + _context.Options.RequestTimeout;
        return scan;
    }

    private void AskPeers(ScanAttempt scan, MemberSet receivers, TimeSpan patience)
    {
        var request = scan.Request;
        _attempts.SetDue(scan, _context.Now + patience);
        MessageWriter.Scan(_context.Outbox, scan.Ticket, request.Prefix.Span, request.From.Span, request.CountMax);
        _context.Outbox.Send(receivers, after: 0);
    }

    private void Ask(ScanAttempt scan, MemberSet receivers, TimeSpan patience)
    {
        var request = scan.Request;
        AskPeers(scan, receivers, patience);
        var page = PageOf(request.Prefix, request.From, request.CountMax);
        _ownPages.Enqueue(new OwnPage(_context.Acceptor.NewestRecord, scan.Ticket, page));
    }

    /// <summary>
    /// Merges the pages. Their entries for a key count like the reports of a read. If they do not prove that the
    /// highest value is chosen, a read decides. Content on every page is no proof: it can be outdated on one, and never
    /// chosen on another.
    /// </summary>
    private void Merge(ScanAttempt scan)
    {
        var next = new int[scan.Pages.Length];
        var reader = new RegisterReader(_context.Configuration);
        while (scan.Found.Count < scan.Request.CountMax && TryLowest(scan.Pages, next, out var key))
        {
            var (progress, hasPayload, isUnfinished) = (ReadProgress.None, false, false);
            reader.Begin();
            for (var place = 0; place < next.Length; place++)
            {
                if (scan.Pages[place] is not { } page)
                {
                    continue;
                }
                var hasKey = next[place] < page.Entries.Count
                    && page.Entries[next[place]].Key.Span.SequenceEqual(key.Span);
                var entry = hasKey ? page.Entries[next[place]++] : default;
                isUnfinished |= entry.IsUnfinished;
                hasPayload = entry.Accepted > reader.ValueBallot ? entry.HasPayload : hasPayload;
                progress = reader.Step(new Report(_context.Configuration.Voters[place], entry.Accepted, null));
            }
            scan.Last = key;
            var isCertain = progress == ReadProgress.Known && !isUnfinished && !_context.MayBeDead(reader.ValueBallot)
                && !(hasPayload && HasMissedDate(key, reader.ValueBallot));
            if (!isCertain || hasPayload)
            {
                scan.Found.Add((key, isCertain));
            }
        }
        if (!TryLowest(scan.Pages, next, out _)
            && Array.TrueForAll(scan.Pages, static page => page is null or { IsLast: true }))
        {
            scan.Last = null;
        }
    }

    /// <summary>A page shows no time to live, so only a read shows whether a value of a peer has ended.</summary>
    private bool HasMissedDate(ReadOnlyMemory<byte> key, Ballot chosen) =>
        _context.Expiries.Dates is not null && _context.Acceptor.AcceptedOf(key.Span) != chosen;

    private void ReadUnproven(ScanAttempt scan)
    {
        for (var place = 0; place < scan.Found.Count; place++)
        {
            if (_context.Expiries.MayHaveExpired(_context.Now, scan.Found[place].Key.Span))
            {
                scan.Found[place] = scan.Found[place] with { Exists = false };
            }
        }
        scan.IsMerged = true;
        scan.ReadsAwaited = scan.Found.Count(static found => !found.Exists);
        EndIfComplete(scan);

        // On a single node, a read can end at once. The last one then ends the scan.
        for (var place = 0; place < scan.Found.Count && scan.ReadsAwaited > 0; place++)
        {
            var (key, exists) = scan.Found[place];
            if (!exists)
            {
                _reads.Add(new ScanRead(this, scan.Ticket, place, key), KeyHash.Of(key.Span));
            }
        }
    }

    /// <summary>
    /// Finds the lowest key that was not merged yet. Returns false if there is none, or if a page is used up and its
    /// acceptor could have a lower key.
    /// </summary>
    /// <param name="pages">The pages of the acceptors; null for those without an answer.</param>
    /// <param name="next">For each page, the entries that were merged.</param>
    /// <param name="lowest">The key.</param>
    internal static bool TryLowest(ScanPage?[] pages, int[] next, out ReadOnlyMemory<byte> lowest)
    {
        (lowest, var found) = (default, false);
        for (var place = 0; place < next.Length; place++)
        {
            if (pages[place] is not { } page)
            {
                continue;
            }
            if (next[place] == page.Entries.Count)
            {
                if (!page.IsLast)
                {
                    return false;
                }
            }
            else if (!found || page.Entries[next[place]].Key.Span.SequenceCompareTo(lowest.Span) < 0)
            {
                (lowest, found) = (page.Entries[next[place]].Key, true);
            }
        }
        return found;
    }

    /// <summary>Moves all pages past a key, and returns its entry with the highest ballot.</summary>
    /// <param name="pages">The pages of the acceptors; null for those without an answer.</param>
    /// <param name="next">For each page, the entries that were merged.</param>
    /// <param name="key">The key that <see cref="TryLowest"/> has found.</param>
    /// <param name="holders">The acceptors that have this ballot.</param>
    internal static ScanEntry TakeNewest(ScanPage?[] pages, int[] next, ReadOnlyMemory<byte> key, out MemberSet holders)
    {
        (var newest, holders) = (new ScanEntry(key, Ballot.None, false), MemberSet.Empty);
        for (var place = 0; place < pages.Length; place++)
        {
            if (pages[place] is { } page && next[place] < page.Entries.Count
                && page.Entries[next[place]].Key.Span.SequenceEqual(key.Span))
            {
                var entry = page.Entries[next[place]++];
                (newest, holders) = entry.Accepted > newest.Accepted ? (entry, MemberSet.Empty) : (newest, holders);
                holders = entry.Accepted == newest.Accepted ? holders.With(place) : holders;
            }
        }
        return newest;
    }

    /// <summary>The acceptors that have sent a page.</summary>
    internal static MemberSet ReportersOf(ScanPage?[] pages)
    {
        var reporters = MemberSet.Empty;
        for (var place = 0; place < pages.Length; place++)
        {
            reporters = pages[place] is null ? reporters : reporters.With(place);
        }
        return reporters;
    }

    private bool Expires(ReadOnlyMemory<byte> key) =>
        _context.Expiries.AgeOf(_context.Now, key.Span, KeyHash.Of(key.Span)) is not null;

    private void EndIfComplete(ScanAttempt scan)
    {
        if (scan.ReadsAwaited == 0)
        {
            ReadOnlyMemory<byte>[] keys =
                [.. scan.Found.Where(static found => found.Exists).Select(static found => found.Key)];
            var (request, last) = (scan.Request, scan.Last);
            Release(scan);
            request.Expiring?.AddRange(keys.Where(Expires));
            _context.Inbox.End(request, keys, last is { } key ? ScanRequest.Following(key) : default(ReadOnlyMemory<byte>?));
        }
    }

    private void Continue(ScanAttempt scan)
    {
        if (_context.IsOver(scan.Deadline))
        {
            Fail(scan, RegisterFailure.NoQuorum);
        }
        else if (scan.IsMerged)
        {
            _attempts.SetDue(scan, _context.Now + _context.Options.ResendAfter); // Its reads ask again themselves.
        }
        else if (scan.Unasked is { } others)
        {
            scan.Unasked = null;
            AskPeers(scan, others, _context.Options.ResendAfter);
        }
        else
        {
            Ask(scan, scan.Repetitions.Repeat(_context), _context.Options.ResendAfter);
        }
    }

    private void Fail(ScanAttempt scan, RegisterFailure failure)
    {
        var request = scan.Request;
        Release(scan);
        _context.Counters.Failed++;
        _context.Inbox.Fail(request, failure);
    }

    private void Release(ScanAttempt scan)
    {
        Array.Clear(scan.Pages);
        scan.Found.Clear();
        (scan.Request, scan.Last, scan.IsMerged, scan.ReadsAwaited) = (null!, null, false, 0);
        _attempts.Release(scan);
    }
}
