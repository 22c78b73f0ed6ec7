namespace Synod.Blobs;

/// <summary>Figures of a node's object store since its start. Any thread may read them.</summary>
internal sealed class BlobCounters
{
    /// <summary>Finished passes of repair and collection.</summary>
    public long Passes { get; internal set; }

    /// <summary>Chunks that were missing or damaged here, and were copied from another node.</summary>
    public long Repaired { get; internal set; }

    /// <summary>Unreferenced chunks that were deleted.</summary>
    public long Collected { get; internal set; }

    /// <summary>Chunks that were deleted here after their owners had confirmed them.</summary>
    internal long Given { get; set; }

    /// <summary>Chunks that the last pass could not repair.</summary>
    public long Missing { get; internal set; }

    /// <summary>Whether the disk has been full since the last pass began, so that it can have refused chunks.</summary>
    public bool WasDiskFull { get; internal set; }

    /// <summary>Whether a pass has ended with all chunks on this node, except those that no voter has.</summary>
    public bool HasCaughtUp { get; internal set; }
}
