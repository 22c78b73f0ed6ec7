using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Contracts.Memory;
using Synod.Contracts.Messages;
using Synod.Engine;
using Synod.Node.Machines;
using Synod.Paxos;

namespace Synod.Node.Flow;

/// <summary>
/// The flow control of all stores and transports (decision 0069). It puts a <see cref="PacedLane"/> on the data lane
/// and on the bulk lane of each peer. The control lane never waits.
/// </summary>
internal sealed class PacedLinks(Machine machine, IMemberLinks links, NodeFault fault) : IMemberLinks
{
    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(25);

    private readonly Loops _loops = new(machine, e => fault.ThreadFailed("flow control", e));
    private readonly Signal _hasWork = new();

    /// <summary>Two lanes for each number of a member. Only the thread that takes the events adds one.</summary>
    private volatile PacedLane?[] _lanes = [];

    public PeerLinkOptions Limits => links.Limits;

    public void Start()
    {
        links.Start();
        _loops.Start(TickAsync);
    }

    public void SetMembers(IReadOnlyList<InitialMember> members) => links.SetMembers(members);

    public bool IsUp(NodeId peer, PeerLane lane) => links.IsUp(peer, lane);

    public PeerTraffic TrafficOf(NodeId peer) => links.TrafficOf(peer);

    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => Find(peer, lane)?.DelayAt(machine.Now) ?? default;

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) =>
        TrySend(to, lane, new FrameParts([], frame));

    public bool TrySend(NodeId to, PeerLane lane, FrameParts frame) =>
        Find(to, lane) is { } paced && frame.Length <= Limits.FrameBytesMax
            ? paced.TrySend(machine.Now, frame)
            : links.TrySend(to, lane, frame);

    public void Hold() => links.Hold();

    public void Flush() => links.Flush();

    public void Refuse(NodeId peer, string reason) => links.Refuse(peer, reason);

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        while (links.TryTakeEvent(out e, upTo))
        {
            if (e.Kind != PeerEventKind.Frame)
            {
                Follow(e);
                return true;
            }
            if (PacketStart.KindOf(e.Frame.Span) != PacketKind.Flow)
            {
                Find(e.From, e.Lane)?.TakeFrame(machine.Now);
                return true;
            }
            if (Take(e) is { } whole)
            {
                e = e with { Frame = whole };
                return true;
            }
        }
        return false;
    }

    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync();
        await links.DisposeAsync();
    }

    private static long IndexOf(NodeId peer, PeerLane lane) => (2L * peer.Number) + (lane - PeerLane.Data);

    private PacedLane? Find(NodeId peer, PeerLane lane) =>
        _lanes is var lanes && lane != PeerLane.Control && IndexOf(peer, lane) < lanes.Length
            ? lanes[IndexOf(peer, lane)]
            : null;

    private void Follow(in PeerEvent e)
    {
        var isUp = e.Kind == PeerEventKind.LinkUp;
        if (isUp && e.Lane != PeerLane.Control && Find(e.From, e.Lane) is null)
        {
            var lanes = _lanes;
            Array.Resize(ref lanes, (int)Math.Max(lanes.Length, IndexOf(e.From, e.Lane) + 1));
            // The frames that the peer has no room for wait here instead.
            lanes[IndexOf(e.From, e.Lane)] = new PacedLane(
                links, e.From, e.Lane, Limits.SendBytesMax(e.Lane) + Limits.ReceiveBytesMax, _hasWork.Set)
            {
                ReportDrop = links.ReportDrop,
            };
            _lanes = lanes;
        }
        Find(e.From, e.Lane)?.Reset(isUp);
    }

    /// <returns>The frame that the packet completes, or null.</returns>
    private ReadOnlyMemory<byte>? Take(in PeerEvent e)
    {
        if (e.Lane == PeerLane.Control && LaneReport.Read(e.Frame) is { } report)
        {
            Find(e.From, report.Lane)?.Take(machine.Now, report);
        }
        else if (e.Lane != PeerLane.Control && Piece.Read(e.Frame, Limits.FrameBytesMax) is { } piece)
        {
            var whole = Find(e.From, e.Lane)?.Take(machine.Now, piece);
            LentMemory.Release(e.Frame);
            return whole;
        }
        else
        {
            links.Refuse(e.From, "malformed packet (flow control): the peer speaks another format or has other limits");
        }
        return null;
    }

    private async Task TickAsync(CancellationToken stop)
    {
        while (true)
        {
            await _hasWork.WaitAsync(stop);
            await machine.DelayAsync(TickEvery, stop);
            foreach (var lane in _lanes)
            {
                if (lane?.Tick(machine.Now) == true)
                {
                    _hasWork.Set();
                }
            }
        }
    }
}
