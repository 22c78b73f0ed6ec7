using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.Linq;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Blobs;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

internal static partial class BucketOperations
{
    private const int ConfigurationBytesMax = 64 << 10;

    /// <summary>The region that an empty <c>LocationConstraint</c> stands for.</summary>
    private const string Region = "us-east-1";

    public static async Task ListAsync(S3Call call)
    {
        var countMax = Math.Clamp(call.Count("max-buckets", int.MaxValue), 1, int.MaxValue - 1);
        // As in S3, only a request with parameters gets regions. Any region works, so each has all buckets.
        var region = call.Target["bucket-region"]
            ?? ((call.Target["max-buckets"] ?? call.Target["prefix"] ?? call.Target["continuation-token"]) is null
                ? null : Region);
        Task sending;
        using (await call.ReserveBatchAsync())
        {
            var found = await call.Catalog.EnumerateBucketsAsync()
                .Where(bucket => call.May(write: false, bucket.Name, "", isPrefix: true)
                    && bucket.Name.StartsWith(call.Target["prefix"] ?? "", StringComparison.Ordinal)
                    && string.CompareOrdinal(bucket.Name, call.Target["continuation-token"]) > 0)
                .Select(static bucket => (bucket.Name, bucket.Created)).Take(countMax + 1).ToListAsync();
            sending = call.SendAsync(
                "ListAllMyBucketsResult", Xml.Owner(),
                Xml.Of("Buckets", found.Take(countMax).Select(bucket => new XElement(
                    "Bucket", Xml.Of("Name", bucket.Name), Xml.Of("CreationDate", bucket.Created),
                    Xml.Of("BucketRegion", region)))),
                Xml.Of("Prefix", call.Target["prefix"]),
                Xml.Of("ContinuationToken", found.Count > countMax ? found[countMax - 1].Name : null));
        }
        await sending; // A client that does not read must not keep the permit.
    }

    public static Task HeadAsync(S3Call call)
    {
        call.Answer["x-amz-bucket-region"] = Region;
        call.Answer["x-amz-access-point-alias"] = "false";
        return Task.CompletedTask;
    }

    /// <summary>Succeeds for an existing bucket too, so that a client can repeat it.</summary>
    public static async Task CreateAsync(S3Call call)
    {
        if (await ReadConfigurationAsync(call) is not { } configuration)
        {
            throw S3Exception.Request(
                $"The request has content, but no key. Is the bucket in the host name? {BucketHosts.Remedy}");
        }
        var name = call.Target.Bucket;
        if (!IsValidName(name))
        {
            throw new S3Exception(
                400, "InvalidBucketName", "The name of a bucket has 3 to 63 small letters, digits, dots and hyphens.");
        }
        var tags = TagOperations.OfNewBucket(configuration);
        var grants = Acls.Requested(call, null);
        if (grants != Grants.None)
        {
            call.Demand(write: false, name, "", isPrefix: true);
        }
        await call.Catalog.UpdateBucketAsync(name, existing => existing is null ? Create()
            : !call.HasRoleIn(name) && !new PublicAccess(existing, call.IsUser).MayWrite
                ? throw new S3Exception(
                    409, "BucketAlreadyExists", "The bucket exists, and the user has no role in it.")
            // Clients send their default, private, before each upload. So only another ACL counts as a request.
            : grants == Grants.None || grants == existing.Settings.Grants ? existing
            : throw new S3Exception(409, "BucketAlreadyExists", "The bucket exists, and has another ACL."));
        call.Answer.Location = "/" + name;

        Bucket Create()
        {
            call.Demand(write: true, name, "", isPrefix: true);
            return new Bucket(name, call.Store.NewId(), call.Now) { Tags = tags, Settings = new() { Grants = grants } };
        }
    }

    public static bool IsValidName(string name) => ValidName().IsMatch(name);

    public static async Task DeleteAsync(S3Call call, Bucket bucket)
    {
        using var permit = await call.ReserveBatchAsync();
        if (!await call.Catalog.TryDeleteBucketAsync(bucket, call.Store.NewId()))
        {
            throw new S3Exception(409, "BucketNotEmpty", "The bucket has objects or versions, or is in use.");
        }
    }

    public static Task GetVersioningAsync(S3Call call, Bucket bucket) => call.SendAsync(
        "VersioningConfiguration", bucket.Versioning == Versioning.Off ? null : Xml.Of("Status", bucket.Versioning));

    public static async Task PutVersioningAsync(S3Call call, Bucket bucket)
    {
        var request = await Xml.ReadAsync(call);
        var versioning = request.Text("Status")?.Trim() switch
        {
            _ when request.Text("MfaDelete")?.Trim() == "Enabled" => throw S3Exception.Unsupported("MfaDelete"),
            "Enabled" => Versioning.Enabled,
            "Suspended" => Versioning.Suspended,
            _ => throw S3Exception.MalformedXml(),
        };
        using var permit = await call.ReserveBatchAsync();
        // The bucket may have been created again since the request began.
        var changed = await ChangeAsync(call, bucket, current => current with { Versioning = versioning });
        if (versioning == Versioning.Enabled)
        {
            try
            {
                await call.Catalog.FenceNullVersionsAsync(changed);
            }
            catch (BlobException e)
            {
                // The setting is written, so the client must not hear "not done".
                throw new BlobException(BlobFailure.Unknown, $"Repeat the request to enable versioning. {e.Message}");
            }
        }
    }

    public static async Task<Bucket> ChangeAsync(
        S3Call call, Bucket bucket, Func<Bucket, Bucket> change, bool ignoresMemoryLimit = false) =>
        (await call.Catalog.UpdateBucketAsync(
            bucket.Name, current => change(current ?? throw S3Exception.NoSuchBucket()), ignoresMemoryLimit))!;

    /// <summary>
    /// A client with the bucket in an unknown host name puts an object to <c>/KEY</c>. It would take the creation of a
    /// bucket for the acknowledgement of its object.
    /// </summary>
    /// <returns>Null if the request carries an object.</returns>
    private static async Task<XElement?> ReadConfigurationAsync(S3Call call)
    {
        var empty = new XElement("CreateBucketConfiguration");
        try
        {
            var configuration = CopySource.IsIn(call) ? null : call.Http.Request.ContentLength switch
            {
                null => await call.ReadBodyAsync(new byte[1]) > 0 ? null : empty,
                0 => empty,
                > ConfigurationBytesMax => null,
                _ => await Xml.ReadAsync(call),
            };
            return configuration?.Name.LocalName.StartsWith("CreateBucket", StringComparison.Ordinal) == true
                ? configuration
                : null;
        }
        catch (XmlException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\A(?!(\d+\.){3}\d+\z)(?!.*(\.\.|\.-|-\.))[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]\z")]
    private static partial Regex ValidName();
}
