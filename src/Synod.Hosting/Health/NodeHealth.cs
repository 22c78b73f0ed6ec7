using System.Diagnostics;
using System.Diagnostics.Metrics;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Stores;

namespace Synod.Hosting.Health;

/// <summary>Collects the status of all stores of a node, so that <see cref="NodeState"/> can decide.</summary>
internal sealed class NodeHealth(StateMachineNode keys, HostedStores stores, Task<string> faulted) : IDisposable
{
    private static readonly TimeSpan SettleMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SettlePoll = TimeSpan.FromMilliseconds(2);

    private Meter? _meter;

    /// <summary>The present state. Any thread may read it.</summary>
    public NodeState State =>
        NodeState.Of(
            keys.Status.Self, keys.Membership, [.. stores.Statuses], faulted.IsCompleted ? faulted.Result : null);

    /// <summary>The public ids of the other members whose heartbeats arrive.</summary>
    public IEnumerable<ulong> ConnectedMembers => keys.Members
        .Where(member => member.Id != keys.Status.Self && keys.LastHeartbeatOf(member.Id) is not null)
        .Select(static member => member.PublicId);

    /// <summary>
    /// The state for a probe. A joining node gets a moment, because it often lacks only one round trip.
    /// </summary>
    public async Task<NodeState> CheckAsync()
    {
        var began = Stopwatch.GetTimestamp();
        NodeState state;
        while ((state = State).Phase == NodePhase.Joining && Stopwatch.GetElapsedTime(began) < SettleMax)
        {
            await Task.Delay(SettlePoll).ConfigureAwait(false);
        }
        return state;
    }

    public void Measure(object scope)
    {
        _meter = new Meter(new MeterOptions("Synod.Hosting") { Scope = scope });
        _meter.CreateObservableGauge(
            "synod_node_ready", () => State.Phase == NodePhase.Ready ? 1L : 0,
            description: "1 while this member has a complete copy of every store, and its vote.");
        _meter.CreateObservableGauge(
            "synod_node_failures_tolerated", () => (long)State.FailuresTolerated,
            description: "The ready voters that can fail while the others remain a majority.");
    }

    public void Dispose() => _meter?.Dispose();
}
