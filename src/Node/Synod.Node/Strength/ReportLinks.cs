using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Node.Checkup;
using Synod.Node.Machines;
using Synod.Node.Proofs;
using Synod.Paxos;

namespace Synod.Node.Strength;

/// <summary>
/// Sends the <see cref="ReportPacket"/> of this node to the peers, and takes their reports and proofs out of the links.
/// Any thread may use it.
/// </summary>
internal sealed class ReportLinks(Machine machine, IPeers links, ProofLinks proofs, NodeFault fault)
    : IPeers, IAsyncDisposable
{
    /// <summary>While all copies are sound, only one round in so many sends a report, for its facts.</summary>
    private const int RoundsPerSoundReport = 4;

    private static readonly TimeSpan RoundEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>A report is repeated while it holds. The packet that ends it can be lost.</summary>
    public static readonly TimeSpan HoldsFor = TimeSpan.FromSeconds(5);

    /// <param name="Last">Its last report; null before the first one.</param>
    /// <param name="TakenAt">When that arrived.</param>
    /// <param name="ClockOrigin">See <see cref="ClockReading.OriginAfter"/>.</param>
    private sealed record Peer(ReportPacket? Last = null, Instant TakenAt = default, TimeSpan? ClockOrigin = null)
    {
        /// <summary>Whether it may still need an echo, without which it does not know the own clock.</summary>
        public bool MayLackEcho => ClockOrigin is null || !HasEcho;

        /// <summary>Whether it has answered a report that had an echo.</summary>
        public bool HasEcho { get; init; }

        /// <summary>When its first report arrived. All later reports to it have an echo.</summary>
        public Instant FirstTakenAt { get; init; } = Instant.Never;
    }

    private readonly ConcurrentDictionary<NodeId, Peer> _peers = new();
    private readonly Loops _loops = new(machine, e => fault.ThreadFailed("reports", e));

    /// <summary>What the wall clock of this node showed when its monotonic clock was zero.</summary>
    public TimeSpan OwnClockOrigin => machine.Time.GetUtcNow() - DateTimeOffset.UnixEpoch - Running(machine.Now);

    /// <summary>The last reports of a peer that still hold.</summary>
    public IReadOnlyList<CopyReport> ReportsOf(NodeId member) =>
        _peers.TryGetValue(member, out var peer) && machine.Now - peer.TakenAt < HoldsFor
            ? peer.Last?.Copies ?? []
            : [];

    /// <summary>The last facts of a connected peer; null if it has sent none.</summary>
    public MemberFacts? FactsOf(NodeId member) => _peers.GetValueOrDefault(member)?.Last?.Facts;

    /// <summary>How far the wall clock of a peer is ahead of this node's; null if that is not known now.</summary>
    public TimeSpan? ClockOffsetOf(NodeId member) => ClockOriginOf(member) - OwnClockOrigin;

    /// <summary>Like <see cref="OwnClockOrigin"/>, for the wall clock of a peer; null if it is not known now.</summary>
    public TimeSpan? ClockOriginOf(NodeId member) =>
        _peers.TryGetValue(member, out var peer) && machine.Now - peer.TakenAt < HoldsFor ? peer.ClockOrigin : null;

    /// <summary>The bounds of <see cref="ClockOriginOf"/>; null if they are not known now.</summary>
    public ClockRange? ClockRangeOf(NodeId member) =>
        _peers.TryGetValue(member, out var peer) && machine.Now - peer.TakenAt < HoldsFor
            ? peer.Last?.Clock.OriginsAfter(Running(peer.TakenAt))
            : null;

    /// <summary>A lower bound of <see cref="ClockOriginOf"/>, which the first report of a peer already gives.</summary>
    public TimeSpan? EarliestClockOriginOf(NodeId member) =>
        _peers.GetValueOrDefault(member) is { Last: { } last } peer ? last.Clock.Wall - Running(peer.TakenAt) : null;

    /// <param name="copies">Returns the reports of all copies of this node.</param>
    /// <param name="facts">Returns its facts.</param>
    /// <param name="afterRound">Is called twice a second.</param>
    public void Start(Func<IEnumerable<CopyReport>> copies, Func<MemberFacts> facts, Action afterRound)
    {
        var (wasSound, round) = (true, 0L);
        _loops.Repeat(RoundEvery, () =>
        {
            var unsound = copies().Where(static report => !report.IsSound).ToList();
            var (hasNews, areFactsDue) = (unsound.Count > 0 || !wasSound, round++ % RoundsPerSoundReport == 0);
            MemberFacts? own = null;
            foreach (var (id, peer) in _peers.ToArray().OrderBy(static each => each.Key))
            {
                if (hasNews || areFactsDue || peer.MayLackEcho)
                {
                    own ??= facts();
                    Send(id, new ReportPacket(unsound, own, ReadClockFor(peer)));
                }
            }
            wasSound = unsound.Count == 0;
            afterRound();
        });
    }

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => links.TrySend(to, lane, frame);

    public bool TrySend(NodeId to, PeerLane lane, FrameParts frame) => links.TrySend(to, lane, frame);

    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => links.DelayOf(peer, lane);

    public void Hold() => links.Hold();

    public void Flush() => links.Flush();

    public void Refuse(NodeId peer, string reason) => links.Refuse(peer, reason);

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        while (links.TryTakeEvent(out e, upTo))
        {
            if (proofs.TryKeep(e))
            {
                continue;
            }
            if (e.Lane != PeerLane.Control || !TryKeep(e))
            {
                return true;
            }
        }
        return false;
    }

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    private static TimeSpan Running(Instant now) => now - default(Instant);

    private void Send(NodeId to, ReportPacket report) => links.TrySend(to, PeerLane.Control, report.Write().Span);

    /// <summary>The wall clock is read last, so a pause between the readings counts as delay of the link.</summary>
    private ClockReading ReadClockFor(Peer peer)
    {
        var now = machine.Now;
        var wall = machine.Time.GetUtcNow() - DateTimeOffset.UnixEpoch;
        return new ClockReading(wall, Running(now), peer.Last?.Clock.SentAt ?? default, now - peer.TakenAt);
    }

    /// <returns>Whether the event is for no store.</returns>
    private bool TryKeep(in PeerEvent e)
    {
        if (e.Kind == PeerEventKind.LinkUp)
        {
            _peers[e.From] = new Peer();
        }
        else if (e.Kind == PeerEventKind.LinkDown)
        {
            _peers.TryRemove(e.From, out _);
        }
        else if (ReportPacket.Read(e.Frame) is { } report && _peers.TryGetValue(e.From, out var peer))
        {
            var now = machine.Now;
            var origin = report.Clock.OriginAfter(Running(now), peer.ClockOrigin ?? OwnClockOrigin);
            _peers[e.From] = new Peer(report, now, origin ?? peer.ClockOrigin)
            {
                HasEcho = peer.Last is not null && report.Clock.Echo > Running(peer.FirstTakenAt),
                FirstTakenAt = Instant.Min(peer.FirstTakenAt, now),
            };
            return true;
        }
        return false;
    }
}
