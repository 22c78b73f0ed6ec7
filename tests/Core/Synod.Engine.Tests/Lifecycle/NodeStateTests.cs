using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Lifecycle;

public sealed class NodeStateTests
{
    private static readonly NodeId Self = new(1);
    private static readonly StoreStatus Keys = new(StoreName.Keys, StoreCondition.Ready);

    private readonly MemberBoard _board = new(static () => { }) { List = Lists.Founded(5) };

    [Theory]
    [InlineData(StoreCondition.Ready, NodePhase.Ready)]
    [InlineData(StoreCondition.Incomplete, NodePhase.Joining)]
    [InlineData(StoreCondition.Unavailable, NodePhase.Degraded)]
    [InlineData(StoreCondition.Stopped, NodePhase.Degraded)]
    [InlineData(StoreCondition.Absent, NodePhase.Degraded)]
    internal void A_node_is_ready_only_if_every_store_is(StoreCondition condition, NodePhase phase)
    {
        var state = NodeState.Of(Self, _board, [Keys, new StoreStatus(StoreName.Objects, condition, "why")], null);
        Assert.Equal((phase, phase == NodePhase.Ready ? null : "s3: why"), (state.Phase, state.Problem));
    }

    [Fact]
    public void A_fault_stops_a_node_whose_stores_look_ready() =>
        Assert.Equal("stopped: why", NodeState.Of(Self, _board, [Keys], "why").ToString());

    [Theory]
    [InlineData(5, 5, 2)]
    [InlineData(5, 4, 1)]
    [InlineData(4, 5, 1)]
    [InlineData(3, 5, 0)]
    [InlineData(5, 1, 0)]
    public void Only_connected_voters_with_complete_copies_count_for_failures(int keepingUp, int complete, int failures)
    {
        var members = _board.List!.Members.Select(member => member.Id).ToList();
        _board.View = new MembershipView(_board.List, members[..keepingUp]);
        _board.Catalogue = new StoreCatalogue([.. members.Select(id => new StoreReport(
            id,
            [new(StoreName.Registers, id.Number <= complete ? StoreCondition.Ready : StoreCondition.Incomplete)]))]);
        Assert.Equal(failures, NodeState.Of(Self, _board, [Keys], null).FailuresTolerated);
    }
}
