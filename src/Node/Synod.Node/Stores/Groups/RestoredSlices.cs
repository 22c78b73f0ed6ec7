using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Node.Backup;
using Synod.TypedState.Replication;

namespace Synod.Node.Stores.Groups;

/// <summary>
/// Passes on the snapshot of a group, and gives the new directory the format that a typed state needs. Only the first
/// slice shows whether the state is typed.
/// </summary>
internal sealed class RestoredSlices(ISnapshotCursor slices, byte snapshotFormat, NewDirectory directory)
    : ISnapshotCursor
{
    private bool _hasBegun;

    public long Written => slices.Written;

    public bool WriteSlice(ByteWriter into, int bytesMax)
    {
        var start = into.Length;
        var hasMore = slices.WriteSlice(into, bytesMax);
        if (!_hasBegun && RowStore.IsFirstSlice(into.Memory[start..])
            && RowStore.DirectoryFormatOf(snapshotFormat) is { } format)
        {
            directory.RequireFormat(format);
        }
        _hasBegun = true;
        return hasMore;
    }

    public void Close() => slices.Close();
}
