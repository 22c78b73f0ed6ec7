using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Settings;

/// <summary>What the policy and the ACLs of a bucket allow a caller whose roles do not cover a request.</summary>
internal sealed class PublicAccess
{
    private readonly BucketPolicy? _policy;

    /// <summary>The grants that count for this caller.</summary>
    private readonly Grants _counted;

    private readonly Grants _ofBucket;

    public PublicAccess(Bucket bucket, bool isUser)
    {
        var block = PublicAccessBlock.Of(bucket);
        _policy = !block.IgnoresPolicy && bucket.Settings.DocumentOf(BucketPolicy.Setting) is { } text
            ? new BucketPolicy(bucket.Name, text)
            : null;
        _counted = block.IgnoresAcls ? Grants.None
            : Grants.PublicRead | Grants.PublicWrite | (isUser ? Grants.UserRead : Grants.None);
        _ofBucket = bucket.Settings.Grants & _counted;
    }

    public bool MayWrite => _ofBucket.HasFlag(Grants.PublicWrite);

    /// <summary>A get is always admitted, because <see cref="MayRead"/> needs the version.</summary>
    public bool Admits(S3Call call) => (call.Method, HasKey: call.Target.Key.Length > 0, call.Target.Subresource) switch
    {
        ("GET" or "HEAD", true, null) => true,
        ("GET", false, null) => MayList(BucketPolicy.List, call.Target["prefix"] ?? ""),
        ("HEAD", false, null) => MayList(BucketPolicy.List, ""),
        ("GET", false, "versions") => MayList(BucketPolicy.ListVersions, call.Target["prefix"] ?? ""),
        ("GET", false, "location") => MayList(BucketPolicy.GetLocation, ""),
        ("PUT" or "DELETE", true, null) => MayWrite && call.Target["versionId"] is null,
        _ => false,
    };

    /// <summary>Whether the caller may get a version, or may learn that there is none.</summary>
    public bool MayRead(string key, string? id, ObjectRecord record) =>
        _policy?.Allows(id is null ? BucketPolicy.GetObject : BucketPolicy.GetVersion, key, "") == true
        || (record.Versions.FirstOrDefault(version => id is null || version.Id == id) switch
        {
            { IsDeleteMarker: false } version => Reads(version.Grants & _counted),
            null when id is null => MayList(BucketPolicy.List, key) || MayList(BucketPolicy.List, ""),
            _ => MayList(BucketPolicy.ListVersions, ""),
        });

    private static bool Reads(Grants grants) => (grants & (Grants.PublicRead | Grants.UserRead)) != 0;

    private bool MayList(string action, string prefix) =>
        Reads(_ofBucket) || _policy?.Allows(action, "", prefix) == true;
}
