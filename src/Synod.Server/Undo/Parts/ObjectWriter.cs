using System.Globalization;
using System.Net;
using System.Xml.Linq;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Blobs.Metadata;
using Synod.Server.Undo.Clients;
using Header = (string Name, string Value);

namespace Synod.Server.Undo.Parts;

/// <summary>Writes and deletes objects, each time with a condition on the entity tag.</summary>
internal sealed class ObjectWriter(S3Client client, Target target, SavedContent content)
{
    /// <summary>A bucket returns private, because a public one may have been closed since the backup.</summary>
    public async Task<Outcome> CreateBucketAsync(Bucket bucket)
    {
        var answer = await SendAsync(new(HttpMethod.Put, bucket.Name)).ConfigureAwait(false);
        if (answer.IsSuccess && bucket.Versioning == Versioning.Enabled)
        {
            answer = await SendAsync(new(HttpMethod.Put, bucket.Name)
            {
                Query = [("versioning", "")],
                Body = XmlOf(new XElement("VersioningConfiguration", new XElement("Status", "Enabled"))),
            }).ConfigureAwait(false);
        }
        return OutcomeOf(answer);
    }

    public async Task<Outcome> DeleteAsync(ObjectKey key, string etag) => OutcomeOf(
        await SendAsync(new(HttpMethod.Delete, PathOf(key)) { Headers = [ConditionOf(etag)] }).ConfigureAwait(false));

    /// <param name="key">The object.</param>
    /// <param name="version">Its saved version.</param>
    /// <param name="etag">The entity tag that it must have now; null if it must be missing.</param>
    public async Task<Outcome> PutAsync(ObjectKey key, ObjectVersion version, string? etag)
    {
        if (version.Extents.Count > 0 && version.ETag.Contains('-', StringComparison.Ordinal))
        {
            return await PutInPartsAsync(key, version, etag).ConfigureAwait(false);
        }
        Header[] checksum = StoredChecksums.OfContent(version) is var (name, value) ? [(name, value)] : [];
        return OutcomeOf(await SendAsync(new(HttpMethod.Put, PathOf(key))
        {
            Headers = [.. HeadersOf(version), .. checksum, ConditionOf(etag)],
            Body = () => version.Extents.Count > 0
                ? content.Open(key, version.Extents)
                : new ReadOnlyMemoryContent(version.Inline),
            Bytes = version.Size,
        }).ConfigureAwait(false));
    }

    private static string PathOf(ObjectKey key) => $"{key.Bucket}/{key.Name}";

    private static Header ConditionOf(string? etag) =>
        etag is null ? ("if-none-match", "*") : ("if-match", $"\"{etag}\"");

    private static Func<HttpContent> XmlOf(XElement root) => () => new StringContent(root.ToString());

    private static Outcome OutcomeOf(S3Answer answer) => answer switch
    {
        { IsSuccess: true } => Outcome.Done,
        { Status: HttpStatusCode.PreconditionFailed } => Outcome.Conflict,
        { Status: HttpStatusCode.NotFound } => Outcome.Conflict with { Message = answer.Message },
        _ => Outcome.Refused(answer.Message),
    };

    private static IEnumerable<Header> HeadersOf(ObjectVersion version)
    {
        // A get encodes the values in the same way.
        foreach (var (name, value) in version.Headers.Where(static header => !StoredChecksums.IsAbout(header)))
        {
            yield return (name, HeaderText.Encode(name, value));
        }
        if (version.Tags.Count > 0)
        {
            yield return ("x-amz-tagging", string.Join('&', version.Tags.Select(
                static tag => $"{Uri.EscapeDataString(tag.Name)}={Uri.EscapeDataString(tag.Value)}")));
        }
        // The right to write means nothing for an object, and public reading includes the users.
        if (version.Grants.HasFlag(Grants.PublicRead) || version.Grants.HasFlag(Grants.UserRead))
        {
            var isPublic = version.Grants.HasFlag(Grants.PublicRead);
            yield return (Acls.Header, isPublic ? "public-read" : "authenticated-read");
        }
    }

    /// <summary>With the same parts, the object gets the same entity tag and checksum again.</summary>
    private async Task<Outcome> PutInPartsAsync(ObjectKey key, ObjectVersion version, string? etag)
    {
        Header[] checksum = StoredChecksums.Of(version) is { } whole
            ?
            [
                (StoredChecksums.AlgorithmHeader, whole.Name[Checksum.Prefix.Length..].ToUpperInvariant()),
                (StoredChecksums.TypeHeader, StoredChecksums.TypeOf(whole)),
            ]
            : [];
        var begun = await SendAsync(new(HttpMethod.Post, PathOf(key))
        {
            Query = [("uploads", "")],
            Headers = [.. HeadersOf(version), .. checksum],
        }).ConfigureAwait(false);
        if (!begun.IsSuccess)
        {
            return OutcomeOf(begun);
        }
        var id = begun.All("UploadId").First().Value;
        var upload = new S3Request(HttpMethod.Post, PathOf(key)) { Query = [("uploadId", id)] };
        var answer = await UploadAsync(upload with { Headers = [ConditionOf(etag)] }, key, version)
            .ConfigureAwait(false);
        if (!answer.IsSuccess)
        {
            await SendAsync(upload with { Method = HttpMethod.Delete }).ConfigureAwait(false);
        }
        return OutcomeOf(answer);
    }

    private async Task<S3Answer> UploadAsync(S3Request completion, ObjectKey key, ObjectVersion version)
    {
        var parts = new XElement("CompleteMultipartUpload");
        foreach (var (index, extent) in version.Extents.Index())
        {
            var number = (index + 1).ToString(CultureInfo.InvariantCulture);
            var answer = await SendAsync(new(HttpMethod.Put, completion.Path)
            {
                Query = [.. completion.Query, ("partNumber", number)],
                Body = () => content.Open(key, [extent]),
                Bytes = extent.Size,
            }).ConfigureAwait(false);
            if (!answer.IsSuccess)
            {
                return answer;
            }
            parts.Add(new XElement("Part", new XElement("PartNumber", number), new XElement("ETag", answer.ETag)));
        }
        return await SendAsync(completion with { Body = XmlOf(parts), Bytes = version.Size }).ConfigureAwait(false);
    }

    private Task<S3Answer> SendAsync(S3Request request) => target.WriteAsync(() => client.SendAsync(request));
}
