using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Node.Flow;
using Synod.Paxos;

namespace Synod.Node.Tests.Flow;

/// <summary>Two ends with paced lanes. In each direction all lanes share one queue, which drops nothing.</summary>
internal sealed class Wire
{
    public const int QueueBytesMax = 8 << 20;

    private readonly PriorityQueue<Action, (Instant, long)> _arrivals = new();
    private long _sent;

    public Wire(int mbit, int roundTripMilliseconds)
    {
        (BytesPerSecond, Delay) = (mbit * 125_000, TimeSpan.FromMilliseconds(roundTripMilliseconds / 2.0));
        (Near, Far) = (new End(this), new End(this));
        (Near.Other, Far.Other) = (Far, Near);
        for (var measurements = 0; measurements < 2; measurements++)
        {
            Array.ForEach([PeerLane.Data, PeerLane.Bulk], lane => Near.Send(lane, [0]));
            Array.ForEach([PeerLane.Data, PeerLane.Bulk], lane => Far.Send(lane, [0]));
            Pass(1000);
        }
        Near.Frames.Clear();
        Far.Frames.Clear();
    }

    public int BytesPerSecond { get; set; }

    public TimeSpan Delay { get; set; }

    public Instant Now { get; private set; }

    public End Near { get; }

    public End Far { get; }

    /// <summary>The further delay of each copy of a packet. Without a copy the packet is lost.</summary>
    public Func<PeerLane, TimeSpan[]> Copies { get; set; } = static _ => [TimeSpan.Zero];

    public void Pass(int milliseconds)
    {
        for (var i = 0; i < milliseconds; i++)
        {
            Now += TimeSpan.FromMilliseconds(1);
            while (_arrivals.TryPeek(out _, out var due) && due.Item1 <= Now)
            {
                _arrivals.Dequeue()();
            }
            foreach (var lane in Now.Nanoseconds % 25_000_000 == 0 ? Near.Lanes.Concat(Far.Lanes) : [])
            {
                lane.Tick(Now);
            }
        }
    }

    internal sealed class End : IPeers
    {
        private readonly Wire _wire;
        private Instant _busyUntil;

        public End(Wire wire)
        {
            _wire = wire;
            Lanes = Array.ConvertAll(
                [PeerLane.Data, PeerLane.Bulk],
                lane => new PacedLane(this, new(1), lane, QueueBytesMax, () => { }) { ReportDrop = (_, _) => Drops++ });
            Array.ForEach(Lanes, static lane => lane.Reset(isUp: true));
        }

        public PacedLane[] Lanes { get; }

        public int Drops { get; private set; }

        public End Other { get; set; } = null!;

        public List<(PeerLane Lane, byte[] Bytes)> Frames { get; } = [];

        /// <summary>How long a heartbeat would wait in the queue now.</summary>
        public TimeSpan QueueTime => _busyUntil - _wire.Now;

        public PacedLane this[PeerLane lane] => Lanes[lane - PeerLane.Data];

        public LinkDelay DataDelay => this[PeerLane.Data].DelayAt(_wire.Now);

        public bool Send(PeerLane lane, byte[] frame) => this[lane].TrySend(_wire.Now, new([], frame));

        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
        {
            var packet = frame.ToArray();
            _busyUntil = (_busyUntil > _wire.Now ? _busyUntil : _wire.Now)
                + TimeSpan.FromSeconds((double)packet.Length / _wire.BytesPerSecond);
            foreach (var late in _wire.Copies(lane))
            {
                var arrival = _busyUntil + _wire.Delay + late;
                _wire._arrivals.Enqueue(() => Other.Take(lane, packet), (arrival, _wire._sent++));
            }
            return true;
        }

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo) => throw new NotSupportedException();

        public void Refuse(NodeId peer, string reason) => throw new NotSupportedException();

        private void Take(PeerLane lane, byte[] packet)
        {
            if (lane == PeerLane.Control)
            {
                var report = LaneReport.Read(packet)!.Value;
                this[report.Lane].Take(_wire.Now, report);
            }
            else if (PacketStart.KindOf(packet) != PacketKind.Flow)
            {
                this[lane].TakeFrame(_wire.Now);
                Frames.Add((lane, packet));
            }
            else if (this[lane].Take(_wire.Now, Piece.Read(packet, int.MaxValue)!.Value) is { } frame)
            {
                Frames.Add((lane, frame.ToArray()));
            }
        }
    }
}
