using System.Xml.Linq;
using System.Xml.Schema;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Settings;

/// <summary>The canned ACLs, and the documents that say the same.</summary>
internal static class Acls
{
    public const string Header = "x-amz-acl";

    private const string Groups = "http://acs.amazonaws.com/groups/global/";

    private static readonly (Grants Grant, string Group, string Permission)[] Meanings =
    [
        (Grants.PublicRead, Groups + "AllUsers", "READ"), (Grants.PublicWrite, Groups + "AllUsers", "WRITE"),
        (Grants.UserRead, Groups + "AuthenticatedUsers", "READ"),
    ];

    /// <summary>The ACL for a new version, or for a new bucket.</summary>
    public static Grants Requested(S3Call call, Bucket? bucket) => Checked(call, bucket, call.Header(Header) switch
    {
        null or "" or "private" or "bucket-owner-read" or "bucket-owner-full-control" => Grants.None,
        "public-read" => Grants.PublicRead,
        "public-read-write" => Grants.PublicRead | Grants.PublicWrite,
        "authenticated-read" => Grants.UserRead,
        var other => throw S3Exception.Argument($"Synod does not know the ACL {Uri.EscapeDataString(other)}."),
    });

    /// <summary>The names of the canned ACLs that say the same together.</summary>
    public static string NameOf(Grants grants) => (grants & ~Grants.UserRead, grants.HasFlag(Grants.UserRead)) switch
    {
        (Grants.None, false) => "private",
        (Grants.None, true) => "authenticated-read",
        (var others, true) => $"{NameOf(others)}+authenticated-read",
        (Grants.PublicRead, _) => "public-read",
        (Grants.PublicWrite, _) => "public-write",
        _ => "public-read-write",
    };

    public static async Task OnBucketAsync(S3Call call, Bucket bucket)
    {
        if (call.Method == "GET")
        {
            await SendAsync(call, bucket.Settings.Grants);
            return;
        }
        var grants = await ReadAsync(call, bucket);
        await BucketOperations.ChangeAsync(
            call, bucket, current => current with { Settings = current.Settings with { Grants = grants } });
    }

    public static async Task OnObjectAsync(S3Call call, Bucket bucket, ObjectKey key)
    {
        if (call.Method == "GET")
        {
            await SendAsync(call, (await GetOperations.SelectAsync(call, key)).Grants);
            return;
        }
        var grants = await ReadAsync(call, bucket);
        await GetOperations.ChangeAsync(call, key, version => version with { Grants = grants });
    }

    private static Grants Checked(S3Call call, Bucket? bucket, Grants grants)
    {
        call.Acl = grants;
        if (grants == Grants.None)
        {
            return grants;
        }
        return bucket is not null && PublicAccessBlock.Of(bucket).RefusesAcls
            ? throw S3Exception.Denied("The bucket has BlockPublicAcls.")
            : grants;
    }

    private static async Task<Grants> ReadAsync(S3Call call, Bucket bucket)
    {
        var grants = (call.Header(Header) is { Length: > 0 }, call.Http.Request.ContentLength is null or 0) switch
        {
            (true, true) => Requested(call, bucket),
            (false, false) => Checked(call, bucket, Read(await Xml.ReadAsync(call))),
            _ => throw S3Exception.Request($"Send either the header {Header} or a document."),
        };
        if (grants != Grants.None)
        {
            // Otherwise a user that may only write could publish what it may not read.
            call.Demand(write: false, bucket.Name, call.Target.Key, isPrefix: call.Target.Key.Length == 0);
        }
        return grants;
    }

    private static Grants Read(XElement root)
    {
        var list = root.Named("AccessControlPolicy").Only("Owner", "AccessControlList").One("AccessControlList");
        List<Grants?> grants = [.. list?.Only("Grant").Elements().Select(MeaningOf) ?? []];
        return grants.Contains(Grants.None) && !grants.Contains(null)
            && root.One("Owner")?.Word("ID") is null or Xml.OwnerId
            ? grants.Aggregate(Grants.None, static (all, each) => all | each!.Value)
            : throw S3Exception.Unsupported(
                $"this ACL. It needs FULL_CONTROL for {Xml.OwnerId}, and can add only what a canned ACL grants");
    }

    /// <summary>None for the grant of the owner, and null for an unknown one.</summary>
    private static Grants? MeaningOf(XElement grant)
    {
        var grantee = grant.Only("Grantee", "Permission").One("Grantee")?.Only("ID", "DisplayName", "URI");
        return (grantee?.Word("ID"), grantee?.Word("URI"), grant.Word("Permission")) switch
        {
            (Xml.OwnerId, null, "FULL_CONTROL") => Grants.None,
            (null, var group, var permission) => Meanings.Where(m => (m.Group, m.Permission) == (group, permission))
                .Select(static m => (Grants?)m.Grant).FirstOrDefault(),
            _ => null,
        };
    }

    private static Task SendAsync(S3Call call, Grants grants) => call.SendAsync(
        "AccessControlPolicy", Xml.Owner(), new XElement(
            "AccessControlList",
            Meanings.Where(meaning => grants.HasFlag(meaning.Grant)).Select(static meaning =>
                Grant(new XElement("Grantee", Xml.Of("URI", meaning.Group)), "Group", meaning.Permission)),
            Grant(Xml.Owner("Grantee"), "CanonicalUser", "FULL_CONTROL")));

    private static XElement Grant(XElement grantee, string type, string permission)
    {
        grantee.SetAttributeValue(XNamespace.Xmlns + "xsi", XmlSchema.InstanceNamespace);
        grantee.SetAttributeValue(XName.Get("type", XmlSchema.InstanceNamespace), type);
        return new XElement("Grant", grantee, Xml.Of("Permission", permission));
    }
}
