namespace Synod.Blobs.Chunks;

/// <summary>
/// Decides between uploads and the collector on one node: a chunk that is stored during a pass survives it.
/// </summary>
internal sealed class LocalChunks(IChunkDisk disk)
{
    private HashSet<ChunkId> _unreferenced = [];

    /// <summary>Makes all given chunks candidates for deletion. The pass must read the lists after this call.</summary>
    public void BeginPass(IEnumerable<ChunkId> chunks) => _unreferenced = [.. chunks];

    public void EndPass() => _unreferenced = [];

    public void Mark(ChunkId id) => _unreferenced.Remove(id);

    public bool IsUnmarked(ChunkId id) => _unreferenced.Contains(id);

    public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        // The pass may have read the lists before this upload added the chunk to its list.
        Mark(id);
        return disk.KeepAsync(id, content);
    }

    public Task<ChunkStatus> ShareAsync(ChunkId id)
    {
        Mark(id);
        return disk.FindAsync(id);
    }

    public async Task<bool> DeleteIfUnmarkedAsync(ChunkId id) =>
        _unreferenced.Remove(id) && await disk.DeleteAsync(id) == ChunkStatus.Done;
}
