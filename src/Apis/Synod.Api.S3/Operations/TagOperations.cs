using System.Xml.Linq;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

internal static class TagOperations
{
    private const int ObjectTagsMax = 10;
    private const int BucketTagsMax = 50;
    private const int NameCharactersMax = 128;
    private const int ValueCharactersMax = 256;

    /// <summary>Reads the tags in the header of a put.</summary>
    public static IReadOnlyList<Field> Read(S3Call call) => call.Header("x-amz-tagging") is { } text
        ? Checked(
            new RequestTarget("?" + text).Query.Select(static tag => new Field(tag.Key, tag.Value)), ObjectTagsMax)
        : [];

    public static IReadOnlyList<Field> OfObject(XElement tagging) => Read(tagging, ObjectTagsMax);

    public static IReadOnlyList<Field> OfNewBucket(XElement configuration) =>
        Checked(configuration.All("Tags").SelectMany(TagsIn), BucketTagsMax);

    public static async Task OnBucketAsync(S3Call call, Bucket bucket)
    {
        if (call.Method == "GET")
        {
            await SendAsync(call, bucket.Tags is []
                ? throw new S3Exception(404, "NoSuchTagSet", "The bucket has no tags.")
                : bucket.Tags);
            return;
        }
        var tags = await ReadBodyAsync(call, BucketTagsMax);
        await BucketOperations.ChangeAsync(call, bucket, current => current with { Tags = tags });
        call.Http.Response.StatusCode = 204;
    }

    public static async Task OnObjectAsync(S3Call call, ObjectKey key)
    {
        if (call.Method == "GET")
        {
            await SendAsync(call, (await GetOperations.SelectAsync(call, key)).Tags);
            return;
        }
        var tags = await ReadBodyAsync(call, ObjectTagsMax);
        await GetOperations.ChangeAsync(call, key, version => version with { Tags = tags });
    }

    private static Task SendAsync(S3Call call, IReadOnlyList<Field> tags) => call.SendAsync("Tagging", Xml.Of(
        "TagSet", tags.Select(static tag => new XElement("Tag", Xml.Of("Key", tag.Name), Xml.Of("Value", tag.Value)))));

    private static async Task<List<Field>> ReadBodyAsync(S3Call call, int countMax) => call.Method == "DELETE"
        ? []
        : Read(await Xml.ReadAsync(call), countMax);

    private static List<Field> Read(XElement tagging, int countMax) =>
        Checked(TagsIn(tagging.All("TagSet").FirstOrDefault() ?? throw S3Exception.MalformedXml()), countMax);

    private static IEnumerable<Field> TagsIn(XElement set) =>
        set.All("Tag").Select(static tag => new Field(tag.Text("Key") ?? "", tag.Text("Value") ?? ""));

    private static List<Field> Checked(IEnumerable<Field> given, int countMax)
    {
        var tags = given.OrderBy(static tag => tag.Name, StringComparer.Ordinal).ToList();
        return tags.Count <= countMax && tags.DistinctBy(static tag => tag.Name).Count() == tags.Count
            && tags.All(
                static tag => tag is { Name.Length: > 0 and <= NameCharactersMax, Value.Length: <= ValueCharactersMax })
            ? tags
            : throw new S3Exception(400, "InvalidTag", $"There can be {countMax} different tags, with names of "
                + $"{NameCharactersMax} and values of {ValueCharactersMax} characters.");
    }
}
