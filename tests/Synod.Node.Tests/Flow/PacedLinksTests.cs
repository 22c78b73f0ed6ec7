using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine;
using Synod.Hosting.Machines;
using Synod.Node.Flow;
using Synod.Node.Machines;
using Synod.Paxos;

namespace Synod.Node.Tests.Flow;

public sealed class PacedLinksTests
{
    private static readonly NodeId Peer = new(2);

    [Theory]
    [InlineData(LinkLevel.Own, true)]
    [InlineData(LinkLevel.Relay, false)]
    public async Task The_control_lane_alone_shows_that_a_peer_was_rolled_back(uint level, bool getsPieces)
    {
        await using var transport = new Transport();
        await using var links = new PacedLinks(new LocalMachine(), transport, new NodeFault(NullLogger.Instance));
        Connect(LinkLevel.Own, takesUpTo: PeerLane.Bulk);

        Connect(level, takesUpTo: PeerLane.Control);

        foreach (var lane in (PeerLane[])[PeerLane.Data, PeerLane.Bulk])
        {
            transport.Sent.Clear();
            Assert.True(links.TrySend(Peer, lane, new byte[1_000_000]));
            Assert.Equal(getsPieces, transport.Sent.Contains(PacketKind.Flow));
        }

        void Connect(uint featureLevel, PeerLane takesUpTo)
        {
            foreach (var lane in Enum.GetValues<PeerLane>().Where(lane => lane <= takesUpTo))
            {
                transport.Next = new(PeerEventKind.LinkUp, Peer, lane, default, default, null, 1, featureLevel);
                Assert.True(links.TryTakeEvent(out _, takesUpTo));
            }
        }
    }

    private sealed record Options : PeerLinkOptions;

    private sealed class Transport : IMemberLinks
    {
        public PeerEvent Next { get; set; }

        public List<PacketKind> Sent { get; } = [];

        public PeerLinkOptions Limits { get; } =
            new Options { Self = new(1), ClusterId = 1, Incarnation = 1, Identity = new(1) };

        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
        {
            Sent.Add(PacketStart.KindOf(frame));
            return true;
        }

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo) => (e = Next).Lane <= upTo;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        public void Start() => throw new NotSupportedException();

        public void SetMembers(IReadOnlyList<InitialMember> members) => throw new NotSupportedException();

        public bool IsUp(NodeId peer, PeerLane lane) => throw new NotSupportedException();

        public PeerTraffic TrafficOf(NodeId peer) => throw new NotSupportedException();

        public void Refuse(NodeId peer, string reason) => throw new NotSupportedException();
    }
}
