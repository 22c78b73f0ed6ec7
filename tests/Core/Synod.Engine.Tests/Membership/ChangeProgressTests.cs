using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Engine.Tests.Lifecycle;
using Synod.Paxos;

namespace Synod.Engine.Tests.Membership;

public sealed class ChangeProgressTests
{
    [Fact]
    public void The_other_members_get_the_report_of_a_group_without_a_leader()
    {
        var founded = Lists.Founded(3);
        var list = founded.With(founded.Find(new NodeId(3))! with { Role = MemberRole.Leaving });
        var options = new NodeOptions { Self = new NodeId(1), ClusterId = 1, Identity = new(1), Members = [] };
        var (board, links) = (new MemberBoard(static () => { }), new OpenLinks());
        new MemberBoard(static () => { }).Follow(board, group: 1);
        var progress = new ChangeProgress(options, board, links);

        progress.Send(default, list);

        Assert.Equal([MemberListMessage.LeaderlessGroup, MemberListMessage.LeaderlessGroup], links.Sent);
    }

    private sealed class OpenLinks : IPeers
    {
        public List<MemberListMessage> Sent { get; } = [];

        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
        {
            Assert.True(MemberListPacket.TryRead(frame.ToArray(), out var packet));
            Sent.Add(packet.Message);
            return true;
        }

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
        {
            e = default;
            return false;
        }

        public void Refuse(NodeId peer, string reason) => Assert.Fail(reason);
    }
}
