namespace Synod.Blobs.Metadata;

/// <summary>Whether a bucket keeps old versions. The numbers are on disk.</summary>
internal enum Versioning : byte
{
    /// <summary>It has never kept them.</summary>
    Off = 0,

    /// <summary>Every put and delete adds a version.</summary>
    Enabled = 1,

    /// <summary>Existing versions stay; puts and deletes replace the version <c>null</c>.</summary>
    Suspended = 2,
}

/// <summary>A bucket. One that is deleted and created again has another id, so it inherits no objects.</summary>
internal sealed record Bucket(string Name, ulong Id, DateTimeOffset Created)
{
    /// <summary>Whether old versions are kept.</summary>
    public Versioning Versioning { get; init; }

    /// <summary>The tags.</summary>
    public IReadOnlyList<Field> Tags { get; init; } = [];

    /// <summary>The ACL, the lifecycle rules and other settings.</summary>
    public BucketSettings Settings { get; init; } = BucketSettings.None;

    /// <summary>The id of a deletion that checks whether the bucket is empty; 0 if there is none.</summary>
    internal ulong Deletion { get; init; }

    /// <summary>The key of an object in this bucket.</summary>
    public ObjectKey KeyOf(string name) => new(Name, Id, name);

    /// <summary>
    /// The bucket as it applies to a record. A recovery can lose that versioning was enabled, and keep later versions.
    /// A deletion would then miss the current version, and an expiry would destroy it.
    /// </summary>
    internal Bucket For(ObjectRecord record) =>
        Versioning == Versioning.Off && record.Versions.Any(static version => version.Id != ObjectVersion.NullId)
            ? this with { Versioning = Versioning.Enabled }
            : this;
}

/// <summary>Identifies the register of an object.</summary>
internal readonly record struct ObjectKey(string Bucket, ulong BucketId, string Name);

/// <summary>A header or a tag.</summary>
internal readonly record struct Field(string Name, string Value);
