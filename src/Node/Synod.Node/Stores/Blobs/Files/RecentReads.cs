using Synod.Blobs.Chunks;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>
/// Remembers roughly which chunks have been read. Only a second read fills the page cache, so a backup or a check for
/// damage displaces nothing there. A wrong answer only costs time, so any thread may call it without a lock.
/// </summary>
internal sealed class RecentReads
{
    /// <summary>These chunks have up to 128 GiB. A later one displaces an earlier one.</summary>
    private const int Places = 1 << 16;

    private ushort[]? _fingerprints;

    /// <summary>Notes a read, and returns whether it is the first one.</summary>
    public bool NoteFirst(ChunkId id)
    {
        _fingerprints ??= new ushort[Places];
        var place = (int)(id.Low % Places);
        var isFirst = _fingerprints[place] != (ushort)id.High;
        _fingerprints[place] = (ushort)id.High;
        return isFirst;
    }
}
