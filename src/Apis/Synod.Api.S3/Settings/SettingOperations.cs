using System.Text;
using System.Text.Unicode;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Settings;

/// <summary>Gets, puts and deletes the documents of a bucket.</summary>
internal static class SettingOperations
{
    /// <summary>Every request reads its bucket with all documents.</summary>
    private const int DocumentBytesMax = 20 << 10;

    public static async Task RunAsync(S3Call call, Bucket bucket, string setting, string codeIfMissing)
    {
        if (call.Method == "GET")
        {
            var stored = bucket.Settings.DocumentOf(setting)
                ?? throw new S3Exception(404, codeIfMissing, "The bucket has no such setting.");
            if (setting == Lifecycle.Setting)
            {
                Lifecycle.WriteMinimum(call, bucket);
            }
            await call.SendBytesAsync(
                Encoding.UTF8.GetBytes(stored), setting == BucketPolicy.Setting ? "application/json" : Xml.ContentType);
            return;
        }
        if (setting is BucketPolicy.Setting or PublicAccessBlock.Setting)
        {
            // Otherwise a user that may only write could publish what it may not read.
            call.Demand(write: false, bucket.Name, "", isPrefix: true);
        }
        var (document, rules) = call.Method == "PUT" ? await ReadAsync(call, bucket, setting) : (null, []);
        var putsRules = setting == Lifecycle.Setting && document is not null;
        var minimum = putsRules ? Lifecycle.ReadMinimum(call) : null;
        var changed = await BucketOperations.ChangeAsync(call, bucket, current =>
            document is not null && setting == BucketPolicy.Setting && PublicAccessBlock.Of(current).RefusesPolicy
                ? throw S3Exception.Denied("The bucket has BlockPublicPolicy.")
                : current with
                {
                    Settings = setting != Lifecycle.Setting ? current.Settings.With(setting, document)
                        : current.Settings.With(setting, document).With(Lifecycle.MinimumHeader, minimum) with
                        {
                            Lifecycle = rules,
                        },
                },
            ignoresMemoryLimit: setting == PublicAccessBlock.Setting);
        if (putsRules)
        {
            Lifecycle.WriteMinimum(call, changed);
        }
        call.Http.Response.StatusCode = call.Method == "DELETE" || setting == BucketPolicy.Setting ? 204 : 200;
    }

    public static Task SendStatusAsync(S3Call call, Bucket bucket) => call.SendAsync("PolicyStatus", Xml.Of(
        "IsPublic",
        bucket.Settings.Grants != Grants.None || bucket.Settings.DocumentOf(BucketPolicy.Setting) is not null));

    private static async Task<(string?, List<LifecycleRule>)> ReadAsync(S3Call call, Bucket bucket, string setting)
    {
        using var body = new RequestBody(call);
        var bytes = body.Length <= DocumentBytesMax
            ? await body.ReadAllAsync()
            : throw new S3Exception(400, "EntityTooLarge", $"A setting has at most {DocumentBytesMax} bytes.");
        if (setting == BucketPolicy.Setting)
        {
            var text = Utf8.IsValid(bytes)
                ? Encoding.UTF8.GetString(bytes).TrimStart('\uFEFF')
                : throw new S3Exception(400, "MalformedPolicy", "The policy is not UTF-8.");
            _ = new BucketPolicy(bucket.Name, text);
            return (text, []);
        }
        var root = Xml.Load(bytes);
        var rules = setting == Lifecycle.Setting ? Lifecycle.Read(root, call.NewId) : [];
        if (setting == Cors.Setting)
        {
            Cors.Check(root);
        }
        else if (setting == PublicAccessBlock.Setting)
        {
            root = PublicAccessBlock.Read(root).ToXml();
        }
        foreach (var element in root.DescendantsAndSelf())
        {
            element.RemoveAttributes(); // A declaration of another namespace would contradict the new names.
        }
        return (Encoding.UTF8.GetString(Xml.ToBytes(Xml.InNamespace(root))), rules);
    }
}
