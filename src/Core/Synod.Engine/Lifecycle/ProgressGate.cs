using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>
/// Hides each new connection from the stores until the peer has said how far it has seen this node. So a directory that
/// went back in time never votes with a peer that knows it. The gate also decides when reports are sent. It is not
/// thread-safe.
/// </summary>
/// <remarks>
/// Each lane begins with a report, because the lanes overtake each other. That report then stands for the lane's
/// <see cref="PeerEventKind.LinkUp"/>.
/// </remarks>
/// <param name="ledger">Writes and takes the reports.</param>
internal sealed class ProgressGate(ProgressLedger ledger)
{
    /// <summary>The shortest time between two reports. After a pause, a report precedes the vote of a sync.</summary>
    public static readonly TimeSpan ReportGap = TimeSpan.FromMilliseconds(10);

    /// <summary>Reports are repeated on all lanes, because one can be lost or come too early.</summary>
    public static readonly TimeSpan RepeatEvery = TimeSpan.FromSeconds(1);

    private sealed class Link(PeerEvent up)
    {
        public readonly PeerEvent Up = up;
        public bool IsOpen;
        public bool IsReportDue = true;
    }

    /// <summary>The connected lanes.</summary>
    private readonly List<Link> _links = [];

    /// <summary>The stores that have synced since their last news.</summary>
    private readonly HashSet<StoreName> _advanced = [];
    private Instant _reportAt;
    private Instant _repeatAt;

    /// <summary>Whether every frame passes unchanged, unless it <see cref="IsReport"/>.</summary>
    public bool IsOpen => ledger.WentBack is null && _links.TrueForAll(static link => link.IsOpen);

    /// <summary>Whether a frame is for the gate.</summary>
    public static bool IsReport(ReadOnlySpan<byte> frame) => JournalProgress.IsReport(frame);

    /// <summary>Takes an event of the links.</summary>
    /// <returns>The event that the stores get instead, or null.</returns>
    public PeerEvent? Take(PeerEvent e)
    {
        var link = _links.Find(link => link.Up.From == e.From && link.Up.Lane == e.Lane);
        if (e.Kind != PeerEventKind.Frame)
        {
            _links.Remove(link!);
            link = e.Kind == PeerEventKind.LinkUp ? new Link(e) : null;
            if (link is not null)
            {
                _links.Add(link);
            }
        }
        else if (link is not null && ledger.Take(e.From, link.Up.Identity, e.Frame.Span))
        {
            ledger.Judge();
            var opens = !link.IsOpen && ledger.WentBack is null;
            link.IsReportDue |= !link.IsOpen; // The first report can have left before the peer's side was connected.
            link.IsOpen = true;
            return opens ? link.Up : null;
        }
        return e.Kind == PeerEventKind.LinkDown || (ledger.WentBack is null && link?.IsOpen != false) ? e : null;
    }

    /// <summary>A journal has come further.</summary>
    public void Advanced(StoreName store) => _advanced.Add(store);

    /// <summary>Returns the reports to send now. Call it after each input, and at each heartbeat.</summary>
    /// <param name="now">The current instant.</param>
    /// <param name="isLast">A store closes, so its news cannot wait for <see cref="ReportGap"/>.</param>
    public IReadOnlyList<(NodeId To, PeerLane Lane, byte[] Report)> TakeDue(Instant now, bool isLast = false)
    {
        var (repeats, tells) = (now >= _repeatAt, _advanced.Count > 0 && (isLast || now >= _reportAt));
        _repeatAt = repeats ? now + RepeatEvery : _repeatAt;
        List<(NodeId, PeerLane, byte[])>? due = null;
        foreach (var link in _links)
        {
            var isWhole = link.IsReportDue || repeats;
            if (isWhole || (tells && link.Up.Lane == PeerLane.Control && ledger.NeedsNews(link.Up.From)))
            {
                link.IsReportDue = false;
                (due ??= []).Add((link.Up.From, link.Up.Lane, ReportOn(link, isWhole)));
            }
        }
        if (tells)
        {
            _reportAt = now + ReportGap;
            _advanced.Clear();
        }
        return due ?? (IReadOnlyList<(NodeId, PeerLane, byte[])>)[];
    }

    private byte[] ReportOn(Link link, bool isWhole)
    {
        // A higher position would replace the peer's evidence before this node has judged it.
        var showsPositions = link.IsOpen && ledger.WentBack is null;
        // A member of 0.5.0 would forget the claims that a short report leaves out.
        return showsPositions && !isWhole && link.Up.FeatureLevel > LinkLevel.Predecessor
            ? ledger.NewsOf(_advanced)
            : ledger.ReportFor(link.Up.From, showsPositions);
    }
}
