using Synod.Blobs;
using Synod.Blobs.Placement;
using Synod.Engine.Membership;
using Synod.Node.Backup;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs;

/// <summary>
/// With three copies, each founder restores only a share of the chunks. A file remembers that until the setting is in
/// the log. Otherwise a start without the flag would copy all content to every disk.
/// </summary>
internal static class RestoredShare
{
    private const string MarkName = "restored-share";

    /// <summary>
    /// Returns null if the founder restores all chunks. All founders compute the same table from their numbers, and
    /// move chunks later if their disks or zones differ.
    /// </summary>
    public static ChunkTable? Begin(NewDirectory directory, IDataFiles chunks)
    {
        var plan = directory.PlanOf(BlobKind.Metadata.Store);
        if (plan is not BlobPlan { Options.Placement.Copies: ContentCopies.Three })
        {
            return null;
        }
        directory.Offline.Write(chunks, MarkName, []);
        return TableBalance.Equal(directory.Founders.Select(static founder => founder.Id));
    }

    /// <summary>The options of a node, with the setting of its restore unless it has one of its own.</summary>
    public static BlobOptions Apply(BlobOptions options, IFileSystem files, string chunks, MemberList? list)
    {
        var mark = Path.Combine(chunks, MarkName);
        if (list is { ContentCopies: not 0 })
        {
            files.Delete(mark);
        }
        return options.Placement.Copies == ContentCopies.Unset && files.FileExists(mark)
            ? options with { Placement = options.Placement with { Copies = ContentCopies.Three } }
            : options;
    }
}
