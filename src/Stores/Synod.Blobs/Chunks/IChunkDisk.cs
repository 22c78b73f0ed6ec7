namespace Synod.Blobs.Chunks;

/// <summary>The result of an operation on one copy of a chunk. The numbers are on the wire.</summary>
internal enum ChunkStatus : byte
{
    /// <summary>The disk has failed, or the node does not answer.</summary>
    Failed = 0,

    /// <summary>The operation is complete.</summary>
    Done = 1,

    /// <summary>The node has no intact copy.</summary>
    Missing = 2,

    /// <summary>The disk is full.</summary>
    NoSpace = 3,
}

/// <summary>
/// The chunks on the disk of one node. Operations on one chunk take effect in the order of their calls; otherwise an
/// earlier deletion could remove an acknowledged copy. The disk logs its errors and does not throw.
/// </summary>
internal interface IChunkDisk
{
    /// <summary>Reads a chunk; null if it is missing or damaged. The caller may release the memory.</summary>
    Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id);

    /// <summary>
    /// Makes sure that an intact copy is durable. With empty content it only confirms an existing copy.
    /// </summary>
    Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content);

    /// <summary>Makes sure that an existing copy is durable. It may miss damage that no read has found.</summary>
    Task<ChunkStatus> FindAsync(ChunkId id) => KeepAsync(id, default);

    /// <summary>Deletes a chunk.</summary>
    Task<ChunkStatus> DeleteAsync(ChunkId id);

    /// <summary>Lists the durable chunks, including damaged ones.</summary>
    Task<IReadOnlyList<ChunkId>> ListAsync();
}
