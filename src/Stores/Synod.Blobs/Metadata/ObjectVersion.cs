namespace Synod.Blobs.Metadata;

/// <summary>A blob and its length in bytes. An empty blob has no list of chunks.</summary>
internal readonly record struct Extent(ulong Blob, long Size);

/// <summary>One version of an object. The register decides the order, not the time.</summary>
internal sealed record ObjectVersion(string Id, DateTimeOffset Modified)
{
    /// <summary>The id of a version that was written while versioning was not enabled.</summary>
    public const string NullId = "null";

    /// <summary>The entity tag without quotes; empty for a delete marker.</summary>
    public string ETag { get; init; } = "";

    /// <summary>The content of a small object, which then has no extents.</summary>
    public ReadOnlyMemory<byte> Inline { get; init; }

    /// <summary>The content: one extent for a put, or one for each part.</summary>
    public IReadOnlyList<Extent> Extents { get; init; } = [];

    /// <summary>The headers that a get returns.</summary>
    public IReadOnlyList<Field> Headers { get; init; } = [];

    /// <summary>The tags.</summary>
    public IReadOnlyList<Field> Tags { get; init; } = [];

    /// <summary>The ACL.</summary>
    public Grants Grants { get; init; }

    /// <summary>The multipart upload that created this version, or empty.</summary>
    public string UploadId { get; init; } = "";

    /// <summary>Whether this version says that the object is deleted.</summary>
    public bool IsDeleteMarker => ETag.Length == 0;

    /// <summary>The length in bytes.</summary>
    public long Size => Inline.Length + Extents.Sum(static extent => extent.Size);
}

/// <summary>An acknowledged part of a multipart upload.</summary>
internal sealed record Part(int Number, Extent Extent, string ETag, DateTimeOffset Modified)
{
    /// <summary>Stands for the checksum that was verified with the upload of this part; 0 if none is known.</summary>
    public ulong ChecksumFingerprint { get; init; }
}

/// <summary>
/// An open multipart upload: the future version without content, and the parts in order of their numbers.
/// </summary>
internal sealed record Multipart(ObjectVersion Draft, IReadOnlyList<Part> Parts)
{
    /// <summary>The id that clients use.</summary>
    public string Id => Draft.UploadId;
}
