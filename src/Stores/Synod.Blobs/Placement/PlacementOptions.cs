namespace Synod.Blobs.Placement;

/// <summary>How many members keep each chunk. The numbers are in the log and on the wire.</summary>
internal enum ContentCopies : byte
{
    /// <summary>Of a cluster: it has never placed chunks. Of a member: it follows its cluster.</summary>
    Unset = 0,

    Three = 3,

    /// <summary>Every voter, after a time with three copies.</summary>
    All = byte.MaxValue,
}

/// <summary>The settings of one member for the placement of chunks. No time affects safety.</summary>
internal sealed record PlacementOptions
{
    public const int ZoneCharactersMax = 256;

    /// <summary>A disk counts as full when it has no room for the longest chunk.</summary>
    public const long CapacityBytesMin = 2 * Chunks.ChunkId.ContentBytesMax;

    /// <summary>The setting that this member wants for the cluster.</summary>
    public ContentCopies Copies { get; init; }

    /// <summary>The most bytes of chunks on this member; null for all that its disk takes.</summary>
    public long? CapacityBytes { get; init; }

    /// <summary>
    /// Members that can fail together have the same zone. Without one, a member is a zone of its own.
    /// </summary>
    public string Zone { get; init; } = "";

    /// <summary>The share of a member that is silent for this time goes to others.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);
}
