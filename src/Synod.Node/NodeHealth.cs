using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Node.Stores;

namespace Synod.Node;

/// <summary>Collects the status of all stores of a node, so that <see cref="NodeState"/> can decide.</summary>
internal sealed class NodeHealth(StoreContext context, HostedStores stores)
{
    private static readonly TimeSpan SettleMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SettlePoll = TimeSpan.FromMilliseconds(2);

    private readonly StateMachineNode _keys = context.Keys.Node;

    /// <summary>The present state. Any thread may read it.</summary>
    public NodeState State => NodeState.Of(
        _keys.Status.Self, _keys.Membership, [.. stores.Statuses],
        context.Fault.Reason is { IsCompleted: true } fault ? fault.Result : null);

    /// <summary>The public ids of the other members whose heartbeats arrive.</summary>
    public IEnumerable<ulong> ConnectedMembers => _keys.Members
        .Where(member => member.Id != _keys.Status.Self && _keys.LastHeartbeatOf(member.Id) is not null)
        .Select(static member => member.PublicId);

    /// <summary>
    /// The state for a probe. A joining node gets a moment, because it often lacks only one round trip.
    /// </summary>
    public async Task<NodeState> CheckAsync()
    {
        var end = context.Machine.Now + SettleMax;
        NodeState state;
        while ((state = State).Phase == NodePhase.Joining && context.Machine.Now < end)
        {
            await context.Machine.DelayAsync(SettlePoll);
        }
        return state;
    }

    public void Measure(Meters meters)
    {
        var meter = meters.Create("Synod.Hosting");
        meter.CreateObservableGauge(
            "synod_node_ready", () => State.Phase == NodePhase.Ready ? 1L : 0,
            description: "1 while this member has a complete copy of every store, and its vote.");
        meter.CreateObservableGauge(
            "synod_node_failures_tolerated", () => (long)State.FailuresTolerated,
            description: "The ready voters that can fail while the others remain a majority.");
    }
}
