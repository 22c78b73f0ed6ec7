using Synod.Blobs.Maintenance;
using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Contracts.Memory;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Chunks;

/// <summary>
/// Sends requests about chunks and answers those of peers. All of them use the bulk lane, so they delay neither
/// heartbeats nor votes. A small window leaves room on that lane for snapshots.
/// </summary>
internal sealed class PeerCalls(BlobNode node)
{
    /// <summary>The most requests to one peer that are sent and not answered, if they are long.</summary>
    private const int Window = 3;

    /// <summary>This many short chunks count as one long request. Otherwise their syncs would not overlap.</summary>
    private const int ShortPerLong = 8;

    /// <summary>The peer counts each fetch as long, and has room for the short ones of two nodes.</summary>
    private const int ShortFetchWeight = 2;

    private const int ShortBytesMax = ChunkId.ContentBytesMax / ShortPerLong;

    /// <summary>
    /// The most waiting requests to one peer whose operation has ended. A slower peer repairs the rest later.
    /// </summary>
    private const int BacklogMax = 12;

    /// <summary>The most long requests that wait for the disk. Further ones are dropped, and sent again.</summary>
    private const int ServedMax = 24;

    private const int EventsPerTurn = 64;

    private readonly SortedDictionary<NodeId, List<Call>> _connected = [];
    private readonly HashSet<(NodeId, ulong)> _served = [];
    private readonly Dictionary<NodeId, Instant> _presentAt = [];
    private readonly Dictionary<NodeId, Instant> _answeredAt = [];
    private readonly ByteWriter _packet = new();
    private Instant _startedAt = Instant.Never;
    private int _servedWeight;
    private bool _wasFetchShort;

    /// <summary>How often a link came up. This node may have missed chunks before that.</summary>
    public long LinksOpened { get; private set; }

    /// <summary>The peers with a link. It may include this node.</summary>
    public IEnumerable<NodeId> Connected => _connected.Keys;

    /// <summary>Whether a peer has a link. With placement, its reports must show that it still runs.</summary>
    public bool IsPresent(NodeId peer) => node.Placement.IsOn ? Reaches(peer) : _connected.ContainsKey(peer);

    /// <summary>Whether a peer has not been present for at least this time.</summary>
    public bool IsAway(NodeId peer, TimeSpan time) =>
        !IsPresent(peer) && node.Actor.Now - _presentAt.GetValueOrDefault(peer, _startedAt) >= time;

    /// <summary>
    /// With placement: whether a member answers. A link can outlast a machine that has lost its power.
    /// </summary>
    public bool Reaches(NodeId member) =>
        member == node.Environment.Self
            || (_connected.ContainsKey(member) && node.Placement.Reports.Of(member) is not null);

    public LinkDelay DelayOf(NodeId peer) => node.Environment.Peers.DelayOf(peer, PeerLane.Bulk);

    /// <summary>
    /// Whether the link explains why a request has no answer yet. Late bytes alone do not, because they can be those of
    /// another store while the disk of the peer stalls. A request also waits for the answers to earlier ones.
    /// </summary>
    public bool IsDelayedByLink(NodeId peer, Instant askedAt)
    {
        var delay = DelayOf(peer);
        return delay.Progress > TimeSpan.Zero
            && SilenceOf(peer, askedAt) < node.Options.RetryAfter + delay.BeforeReplace;
    }

    /// <summary>Whether a peer has answered no request at all for long, although its link would allow that.</summary>
    public bool IsSilent(NodeId peer, Instant askedAt) =>
        SilenceOf(peer, askedAt) >= node.Options.ResendAfter && !IsDelayedByLink(peer, askedAt);

    /// <summary>Sends a request to any node, including this one. Without an answer the status is Failed.</summary>
    /// <param name="to">The node.</param>
    /// <param name="request">The request.</param>
    /// <param name="hasEnded">Whether the answer is no longer needed.</param>
    public Task<ChunkPacket> CallAsync(NodeId to, ChunkPacket request, Func<bool> hasEnded)
    {
        var calls = CallsTo(to);
        if (calls is null)
        {
            return Task.FromResult(default(ChunkPacket));
        }
        calls.Add(new Call(request with { Ticket = node.NewId() }, hasEnded));
        node.Environment.Wake();
        return calls[^1].Answer.Task;
    }

    public Instant Turn()
    {
        _startedAt = Instant.Min(_startedAt, node.Actor.Now);
        var taken = 0;
        for (; taken < EventsPerTurn && node.Environment.Peers.TryTakeEvent(out var e); taken++)
        {
            Take(e);
        }
        var next = taken == EventsPerTurn ? node.Actor.Now : Instant.Never;
        foreach (var (peer, calls) in _connected)
        {
            next = Instant.Min(next, SendDue(peer, calls));
        }
        return next;
    }

    private static void End(List<Call> calls, IEnumerable<Call> ended, ChunkPacket answer = default)
    {
        foreach (var call in ended.ToList())
        {
            calls.Remove(call);
            call.Answer.SetResult(answer);
        }
    }

    /// <summary>Any other request without content can read a whole chunk.</summary>
    private static int WeightOf(ChunkPacket request) =>
        request.Message == ChunkMessage.Share || request.Content.Length is > 0 and <= ShortBytesMax ? 1 : ShortPerLong;

    private TimeSpan SilenceOf(NodeId peer, Instant askedAt) =>
        node.Actor.Now - Instant.Max(_answeredAt.GetValueOrDefault(peer), askedAt);

    /// <summary>A fetch is probably as long as the last one. Three short ones would leave a long link idle.</summary>
    private int WeightInWindow(ChunkPacket request) =>
        request.Message is ChunkMessage.Fetch or ChunkMessage.Read && _wasFetchShort
            ? ShortFetchWeight
            : WeightOf(request);

    /// <summary>How many of the first calls may be under way.</summary>
    private int WindowOf(List<Call> calls)
    {
        var (count, weight) = (0, 0);
        while (count < calls.Count && (weight += WeightInWindow(calls[count].Request)) <= Window * ShortPerLong)
        {
            count++;
        }
        return count;
    }

    /// <summary>The node's own disk has a queue like a peer, because it can be the slowest one too.</summary>
    private List<Call>? CallsTo(NodeId to) =>
        _connected.GetValueOrDefault(to) ?? (to == node.Environment.Self ? _connected[to] = [] : null);

    private Instant SendDue(NodeId peer, List<Call> calls)
    {
        if (calls.Count == 0)
        {
            return Instant.Never;
        }
        var (now, window, delay) = (node.Actor.Now, WindowOf(calls), DelayOf(peer));
        // A peer that has not answered the oldest request would let each waiting one time out in turn.
        End(calls, calls[0].Deadline + delay.Progress <= now
            ? calls
            : calls.Skip(window).Where(static call => call.HasEnded).Skip(BacklogMax));
        var next = Instant.Never;
        foreach (var call in calls.Take(window).ToList())
        {
            if (call.Deadline == Instant.Never || call.SendAt + delay.BeforeRepeat <= now)
            {
                call.Deadline = Instant.Min(call.Deadline, now + node.Options.TransferTimeout);
                call.SendAt = now + (Send(peer, call.Request) ? node.Options.ResendAfter : node.Options.RetryAfter);
            }
            next = Instant.Min(next, call.SendAt + delay.BeforeRepeat);
        }
        return calls.Count == 0 ? next : Instant.Min(next, calls[0].Deadline + delay.Progress);
    }

    private bool Send(NodeId to, ChunkPacket packet)
    {
        if (to == node.Environment.Self)
        {
            LentMemory.Hold(packet.Content); // The disk can need it for longer than the caller waits.
            node.Actor.Post(_ => Take(to, packet), null);
            return true;
        }
        _packet.Clear();
        packet.WriteHeader(_packet);
        return node.Environment.Peers.TrySend(to, PeerLane.Bulk, new FrameParts(_packet.Span, packet.Content.Span));
    }

    private void Take(PeerEvent e)
    {
        switch (e.Kind)
        {
            case var _ when e.Lane == PeerLane.Control && node.Placement.Reports.Take(e):
                if (IsPresent(e.From))
                {
                    _presentAt[e.From] = node.Actor.Now;
                }
                break;
            case var _ when e.Lane == PeerLane.Data && node.Relay.Take(e):
                break;
            case PeerEventKind.Frame when ChunkPacket.Read(e.Frame) is { } packet:
                Take(e.From, packet);
                break;
            case PeerEventKind.Frame:
                node.Environment.Peers.Refuse(e.From, "malformed packet (chunks): the peer speaks another format");
                break;
            case PeerEventKind.LinkUp when e.Lane == PeerLane.Bulk:
                _connected.TryAdd(e.From, []);
                LinksOpened++;
                break;
            case PeerEventKind.LinkDown when e.Lane == PeerLane.Bulk && _connected.Remove(e.From, out var calls):
                _presentAt[e.From] = node.Actor.Now;
                End(calls, calls);
                break;
        }
    }

    private void Take(NodeId from, ChunkPacket packet)
    {
        if (packet.Message == ChunkMessage.Answer)
        {
            var calls = CallsTo(from) ?? [];
            _answeredAt[from] = node.Actor.Now;
            _wasFetchShort = packet.Content.IsEmpty ? _wasFetchShort : packet.Content.Length <= ShortBytesMax;
            End(calls, calls.Where(call => call.Request.Ticket == packet.Ticket), packet);
        }
        else if (_servedWeight + WeightOf(packet) <= ServedMax * ShortPerLong && _served.Add((from, packet.Ticket)))
        {
            _servedWeight += WeightOf(packet);
            node.Actor.Start(() => ServeAsync(from, packet));
        }
    }

    private async Task ServeAsync(NodeId from, ChunkPacket request)
    {
        var answer = request with { Message = ChunkMessage.Answer, Content = default, Status = ChunkStatus.Missing };
        if (request.Message is ChunkMessage.Keep or ChunkMessage.Share)
        {
            var status = node.Placement.IsClosed ? default
                : request.Message == ChunkMessage.Share ? await node.Local.ShareAsync(request.Id)
                : await node.Local.KeepAsync(request.Id, request.Content);
            answer = answer with { Status = node.Placement.IsClosed ? ChunkStatus.Failed : status };
        }
        else if (request.Message == ChunkMessage.FindUpload)
        {
            var runs = node.Uploads.ContainsKey((ulong)request.Id.Low)
                || Connected.Any(peer => peer.Number == request.Id.High && IsPresent(peer));
            answer = answer with { Status = runs ? ChunkStatus.Done : ChunkStatus.Missing };
        }
        else if (request.Message == ChunkMessage.Census)
        {
            var page = CensusPage.Read(request.Content) is { } question ? node.Census.Answer(question) : null;
            answer = page is null ? answer : answer with { Status = ChunkStatus.Done, Content = page.ToBytes() };
        }
        else if ((node.Clock.AnswerTo(request) ?? await node.Environment.Disk.ReadAsync(request.Id)) is { } content)
        {
            answer = request.AnswerWith(content);
        }
        _served.Remove((from, request.Ticket));
        _servedWeight -= WeightOf(request);
        Send(from, answer);
        LentMemory.Release(request.Content);
        LentMemory.Release(answer.Content);
    }

    private sealed class Call(ChunkPacket request, Func<bool> hasEnded)
    {
        public ChunkPacket Request => request;

        public bool HasEnded => hasEnded();

        /// <summary>Its continuation is queued, because it may add calls.</summary>
        public TaskCompletionSource<ChunkPacket> Answer { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Instant SendAt { get; set; }

        public Instant Deadline { get; set; } = Instant.Never;
    }
}
