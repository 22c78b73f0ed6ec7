using Synod.Paxos;
using Synod.Storage.Format;

namespace Synod.Storage.Snapshots;

/// <summary>Names of snapshot files: <c>snapshot-0000000000000001</c> and so on, by slot.</summary>
internal static class SnapshotName
{
    private const string Prefix = "snapshot-";

    /// <summary>The name of the snapshot up to <paramref name="slot"/>.</summary>
    public static string Of(Slot slot) => NumberedName.Of(Prefix, slot.Number);

    /// <summary>Whether a file name is that of a snapshot, and of which slot.</summary>
    public static bool TryParse(string name, out Slot slot)
    {
        var isSnapshot = NumberedName.TryParse(Prefix, name, out var number);
        slot = isSnapshot ? new Slot(number) : Slot.Zero;
        return isSnapshot;
    }
}
