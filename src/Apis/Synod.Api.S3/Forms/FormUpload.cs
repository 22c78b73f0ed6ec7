using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Api.S3.Signatures;
using Synod.Api.S3.Transfers;
using Synod.Blobs;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Forms;

/// <summary>Stores the file of an HTML form.</summary>
internal static class FormUpload
{
    /// <summary>Other fields <c>x-amz-*</c> ask for something that would not be done.</summary>
    private static readonly string[] AmazonFields =
    [
        "x-amz-algorithm", "x-amz-credential", "x-amz-date", "x-amz-signature", "x-amz-storage-class", Acls.Header,
        "x-amz-checksum-algorithm",
    ];

    public static async Task RunAsync(S3Call call, RequestAuthenticator authenticator)
    {
        using var form = new FormBody(call);
        await form.ReadFieldsAsync();
        var (fields, name) = (form.Fields, call.Target.Bucket);
        call.Target.UseKey(fields.GetValueOrDefault("key") is { Length: > 0 } key
            ? key
            : throw S3Exception.Argument("A field key must precede the file."));
        if (!fields.TryAdd("bucket", name) && fields["bucket"] != name)
        {
            throw S3Exception.Denied("The field bucket names another bucket than the address.");
        }
        var policy = fields.TryGetValue("policy", out var text) ? new FormPolicy(text) : null;
        await authenticator.IdentifyFormAsync(call, fields);
        policy?.Check(fields, call.Now);
        var bucket = await Router.AdmitAsync(call, call.Refusal(write: true, name, call.Target.Key), a => a.MayWrite);
        Router.DemandMemory(call);
        ReplaceHeaders(call, fields);
        var draft = PutOperations.NewDraft(call, bucket) with
        {
            Tags = fields.TryGetValue("tagging", out var tags) ? TagOperations.OfObject(Xml.Parse(tags)) : [],
        };
        form.Checksum = fields.Keys.Where(Checksum.IsHeader).ToList() switch
        {
            [] => null,
            [var header] => new Checksum(header),
            _ => throw S3Exception.Request("A form can have only one checksum x-amz-checksum-*."),
        };
        using var upload = call.Store.NewUpload(bucket.KeyOf(call.Target.Key));
        var size = await UploadAsync(call, upload, form, policy);
        if (form.Checksums.Any(checksum => checksum.Value != fields[checksum.Name])
            || (fields.TryGetValue("content-md5", out var md5)
                && md5 != Convert.ToBase64String(Convert.FromHexString(form.ETag))))
        {
            throw new S3Exception(400, "BadDigest", "The file does not match its checksum.");
        }
        await PutOperations.CommitAsync(call, bucket, upload, draft with
        {
            ETag = form.ETag,
            Extents = [new Extent(upload.Blob, size)],
            Headers = [.. draft.Headers, .. form.Checksums],
        });
        await AnswerAsync(call, fields, Xml.Quote(form.ETag));
    }

    /// <summary>The policy does not cover the headers of the request, so only the fields describe the object.</summary>
    private static void ReplaceHeaders(S3Call call, Dictionary<string, string> fields)
    {
        var headers = call.Http.Request.Headers;
        foreach (var name in headers.Keys.Where(IsAboutObject).ToList())
        {
            headers.Remove(name);
        }
        foreach (var (name, value) in fields)
        {
            if (QueryHeaders.IsHeader(name) && !ObjectHeaders.IsStored(name) && !Checksum.IsHeader(name)
                && !AmazonFields.Contains(name))
            {
                throw S3Exception.Unsupported($"the field {name}");
            }
            if (ObjectHeaders.IsStored(name) || name is "acl" or Acls.Header)
            {
                headers.Append(name == "acl" ? Acls.Header : name, value);
            }
        }

        static bool IsAboutObject(string name) =>
            QueryHeaders.IsHeader(name) || ObjectHeaders.IsStored(name.ToLowerInvariant());
    }

    private static async Task<long> UploadAsync(S3Call call, BlobUpload upload, FormBody form, FormPolicy? policy)
    {
        var size = await new ChunkUpload(call, upload, form)
            .RunAsync(Math.Min(policy?.BytesMax ?? long.MaxValue, PutOperations.BlobBytesMax));
        return size < policy?.BytesMin
            ? throw new S3Exception(400, "EntityTooSmall", $"The file needs at least {policy.BytesMin} bytes.")
            : size;
    }

    private static Task AnswerAsync(S3Call call, Dictionary<string, string> fields, string etag)
    {
        var (target, request) = (call.Target, call.Http.Request);
        var location = $"{call.Scheme}://{request.Host.ToUriComponent()}{request.Path.ToUriComponent().TrimEnd('/')}"
            + $"/{RequestTarget.EncodePath(target.Key)}";
        (call.Answer.ETag, call.Answer.Location) = (etag, location);
        var next = fields.GetValueOrDefault("success_action_redirect") ?? fields.GetValueOrDefault("redirect");
        if (Uri.TryCreate(next, UriKind.Absolute, out var page) && page.Scheme is "http" or "https"
            && Ascii.IsValid(page.AbsoluteUri))
        {
            call.Http.Response.StatusCode = 303;
            call.Answer.Location = QueryHelpers.AddQueryString(
                page.AbsoluteUri,
                new KeyValuePair<string, string?>[]
                {
                    new("bucket", target.Bucket), new("key", target.Key), new("etag", etag),
                });
            return Task.CompletedTask;
        }
        var status = fields.GetValueOrDefault("success_action_status");
        call.Http.Response.StatusCode = status switch { "200" => 200, "201" => 201, _ => 204 };
        return status != "201" ? Task.CompletedTask : call.SendBytesAsync(
            Xml.ToBytes(new XElement(
                "PostResponse", Xml.Of("Location", location), Xml.Of("Bucket", target.Bucket),
                Xml.Of("Key", target.Key), Xml.Of("ETag", etag))),
            Xml.ContentType);
    }
}
