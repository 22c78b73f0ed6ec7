using Synod.Contracts;
using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Snapshots;

/// <summary>Writes a state as the first snapshot of a new cluster, for example to restore a backup.</summary>
internal static class FirstSnapshot
{
    /// <summary>Writes the snapshot. The log of the new cluster continues after its slot.</summary>
    /// <param name="options">Cluster and members of a node; all nodes of the cluster get the same bytes.</param>
    /// <param name="slot">The slot that the state belongs to; at least 1.</param>
    /// <param name="machine">The state.</param>
    /// <param name="write">Receives the bytes in order. The flag is true for the last ones.</param>
    public static void Write(
        NodeOptions options, Slot slot, IStateMachine machine, Action<ReadOnlyMemory<byte>, bool> write) =>
        Write(
            options, new StateLabel(slot, machine.EffectSum, machine.FormatVersion),
            StateCursor.Open(machine, isLocal: true), write);

    /// <summary>Writes the snapshot from the slices of a state, so it needs no code of the state machine.</summary>
    /// <param name="options">Cluster, group and members of a node.</param>
    /// <param name="label">Describes the state.</param>
    /// <param name="slices">The state.</param>
    /// <param name="write">Receives the bytes in order. The flag is true for the last ones.</param>
    public static void Write(
        NodeOptions options, StateLabel label, ISnapshotCursor slices, Action<ReadOnlyMemory<byte>, bool> write)
    {
        var header = new SnapshotHeader(
            options.ClusterId, options.Group, 1, [.. options.Members.Select(m => m.Id)], label.Slot, label.EffectSum);
        new StateCursor(header, new SessionTable(), slices, label.FormatVersion)
            .WriteAll(options.Snapshots.SliceBytes, write);
    }
}
