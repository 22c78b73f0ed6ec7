namespace Synod.Blobs.Metadata;

/// <summary>Says when versions and multipart uploads expire. A number of days that is 0 means never.</summary>
internal sealed record LifecycleRule(string Id)
{
    /// <summary>The rule applies to the keys that begin with it.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The rule applies to the versions that have all these tags.</summary>
    public IReadOnlyList<Field> Tags { get; init; } = [];

    /// <summary>The rule applies to the versions of at least this size.</summary>
    public long BytesMin { get; init; }

    /// <summary>The rule applies to the versions of at most this size.</summary>
    public long BytesMax { get; init; } = long.MaxValue;

    /// <summary>The age at which the current version expires.</summary>
    public int Days { get; init; }

    /// <summary>The time from which every current version expires.</summary>
    public DateTimeOffset? Date { get; init; }

    /// <summary>Whether a delete marker is removed as soon as it is the only version.</summary>
    public bool RemovesLoneMarkers { get; init; }

    /// <summary>How long a version stays after a newer one has replaced it.</summary>
    public int NoncurrentDays { get; init; }

    /// <summary>How many of the newest replaced versions stay regardless of their age.</summary>
    public int NoncurrentKept { get; init; }

    /// <summary>The age at which an open multipart upload is aborted.</summary>
    public int UploadDays { get; init; }

    /// <summary>When this rule ends a version while it is the current one; null means never.</summary>
    public DateTimeOffset? ExpiryOf(string key, ObjectVersion version) =>
        Selects(key, version) ? Date ?? EndOf(version.Modified, Days) : null;

    /// <summary>When this rule aborts a multipart upload; null means never.</summary>
    public DateTimeOffset? AbortOf(string key, DateTimeOffset initiated) =>
        key.StartsWith(Prefix, StringComparison.Ordinal) ? EndOf(initiated, UploadDays) : null;

    /// <summary>Removes what has expired. The time must not be ahead of the true one.</summary>
    /// <param name="key">The name of the object.</param>
    /// <param name="record">The record of the object.</param>
    /// <param name="now">The time.</param>
    /// <param name="marker">Hides an expired current version; null if versioning is off.</param>
    internal ObjectRecord Apply(string key, ObjectRecord record, DateTimeOffset now, ObjectVersion? marker)
    {
        if (!key.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return record;
        }
        var all = record.Versions;
        record = record with
        {
            Versions = [.. all.Where((version, place) => place <= NoncurrentKept || !Selects(key, version)
                || !(EndOf(all[place - 1].Modified, NoncurrentDays) <= now))],
            Multiparts = [.. record.Multiparts.Where(upload => !(AbortOf(key, upload.Draft.Modified) <= now))],
        };
        return record.Versions switch
        {
            [{ IsDeleteMarker: false } current, ..] when ExpiryOf(key, current) <= now =>
                marker is null ? record.WithoutVersion(current.Id) : record.With(marker),
            [{ IsDeleteMarker: true } lone] when RemovesLoneMarkers || ExpiryOf(key, lone) <= now =>
                record.WithoutVersion(lone.Id),
            _ => record,
        };
    }

    /// <summary>As in S3, a period ends at the next midnight in UTC.</summary>
    private static DateTimeOffset? EndOf(DateTimeOffset start, int days) =>
        days == 0 || (DateTimeOffset.MaxValue - start).TotalDays < days + 1.0
            ? null
            : new DateTimeOffset(start.UtcDateTime.Date.AddDays(days + 1.0));

    private bool Selects(string key, ObjectVersion version) => key.StartsWith(Prefix, StringComparison.Ordinal)
        && Tags.All(version.Tags.Contains) && version.Size >= BytesMin && version.Size <= BytesMax;
}
