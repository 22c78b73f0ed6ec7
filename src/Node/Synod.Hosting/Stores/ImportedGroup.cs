using Synod.Contracts;
using Synod.Engine.Snapshots;
using Synod.Hosting.Backup;
using Synod.Hosting.Machines;
using Synod.KeyValue;
using Synod.KeyValue.Archives;
using Synod.Node.Backup;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Keys;
using Synod.Paxos;

namespace Synod.Hosting.Stores;

/// <summary>
/// Founds a cluster in which one group has a state from elsewhere, such as the files of another product.
/// </summary>
internal static class ImportedGroup
{
    /// <summary>The checksum of the state chooses among so many first slots for the keys.</summary>
    private const ulong SlotsOfSumMax = 1 << 30;

    /// <summary>Creates the data directory of one member. Founders with different states refuse each other.</summary>
    /// <param name="group">The group.</param>
    /// <param name="state">Its state. No node may use it.</param>
    /// <param name="options">Name, directory and members of the new cluster.</param>
    /// <param name="skippedSlots">The log of the group begins after so many slots.</param>
    /// <exception cref="BackupException">The directory is not empty or not writable.</exception>
    public static void Create(GroupOptions group, IStateMachine state, NodeHostOptions options, long skippedSlots)
    {
        ArgumentNullException.ThrowIfNull(group);
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfNegative(skippedSlots);
        var slot = new Slot(1 + (ulong)skippedSlots);
        if (slot.Number > Slot.NumberMax / 2)
        {
            throw new BackupException($"a log cannot skip {skippedSlots} slots");
        }
        NewDirectory.Create(new LocalMachine(), options.ToSettings(), bump: 0, directory =>
        {
            var keys = new RestorableState(new Slot(1 + (state.EffectSum % SlotsOfSumMax)), new OrderedStore());
            KeysKind.Add(directory, keys);
            GroupKind.Add(
                directory, group.StoreName, slot, (node, write) => FirstSnapshot.Write(node, slot, state, write));
        });
    }
}
