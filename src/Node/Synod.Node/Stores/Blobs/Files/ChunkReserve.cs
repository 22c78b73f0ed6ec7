using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>The part of the disk that chunks leave to the journals, so that objects can still be deleted.</summary>
internal static class ChunkReserve
{
    private const long Bytes = 512L << 20;

    /// <summary>A journal grows by two checkpoints, and is trimmed only after a third one is written.</summary>
    private const int MetadataCopies = 3;

    /// <summary>Each chunk is a file. Chunks below 16 KiB use up the inodes of ext4 before its bytes.</summary>
    private const ulong InodesMax = 1024;

    public static long FreeBytesMin(long metadataBytes, int chunkBytes) =>
        Bytes + (MetadataCopies * metadataBytes) + chunkBytes;

    public static bool Allows(DiskSpace space, long metadataBytes, int chunkBytes) =>
        space.FreeBytes >= FreeBytesMin(metadataBytes, chunkBytes)
        && (space.Inodes == 0 || space.FreeInodes > Math.Min(InodesMax, space.Inodes / 8));
}
