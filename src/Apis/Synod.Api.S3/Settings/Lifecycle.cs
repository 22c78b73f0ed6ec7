using System.Globalization;
using System.Xml.Linq;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Settings;

/// <summary>Reads lifecycle rules. The passes of the store apply them.</summary>
internal static class Lifecycle
{
    public const string Setting = "lifecycle";

    /// <summary>It concerns only transitions, so it has no effect. Terraform waits until it reads its value.</summary>
    public const string MinimumHeader = "x-amz-transition-default-minimum-object-size";

    private const string MinimumDefault = "all_storage_classes_128K";
    private const int IdCharactersMax = 255;
    private const string Above = "ObjectSizeGreaterThan";
    private const string Below = "ObjectSizeLessThan";
    private const string LoneMarker = "ExpiredObjectDeleteMarker";

    /// <summary>Returns the enabled rules. A rule without an id gets one in the document.</summary>
    public static List<LifecycleRule> Read(XElement root, Func<string> newId)
    {
        var rules = root.Named("LifecycleConfiguration", "BucketLifecycleConfiguration").Only("Rule").Elements()
            .Select(element => (Rule: ReadRule(element, newId), Status: element.Word("Status"))).ToList();
        if (rules.Count == 0 || rules.Any(static each => each.Status is not ("Enabled" or "Disabled")))
        {
            throw StrictXml.Malformed("A configuration needs a rule, and each rule the status Enabled or Disabled.");
        }
        return rules.DistinctBy(static each => each.Rule.Id).Count() == rules.Count
            && rules.All(static each => each.Rule.Id.Length <= IdCharactersMax)
            ? [.. rules.Where(static each => each.Status == "Enabled").Select(static each => each.Rule)]
            : throw S3Exception.Argument($"Each rule needs another ID of at most {IdCharactersMax} characters.");
    }

    /// <summary>Tells the client when the current version of the requested key expires.</summary>
    public static void WriteExpiry(S3Call call, Bucket bucket, ObjectVersion version)
    {
        if (bucket.Settings.Lifecycle.Count > 0 && call.Target["versionId"] is null
            && bucket.Settings.Lifecycle.Select(rule => (rule.Id, At: rule.ExpiryOf(call.Target.Key, version)))
                .Where(static each => each.At is not null).OrderBy(static each => each.At).FirstOrDefault()
                is (var id, { } at))
        {
            call.Answer["x-amz-expiration"] = string.Create(
                CultureInfo.InvariantCulture, $"expiry-date=\"{at:R}\", rule-id=\"{Uri.EscapeDataString(id)}\"");
        }
    }

    /// <summary>Tells the client when a rule aborts its multipart upload.</summary>
    public static void WriteAbort(S3Call call, Bucket bucket, ObjectVersion draft)
    {
        if (bucket.Settings.Lifecycle.Select(rule => (rule.Id, At: rule.AbortOf(call.Target.Key, draft.Modified)))
            .Where(static each => each.At is not null).OrderBy(static each => each.At).FirstOrDefault()
            is (var id, { } at))
        {
            call.Answer["x-amz-abort-date"] = at.ToString("R", CultureInfo.InvariantCulture);
            call.Answer["x-amz-abort-rule-id"] = Uri.EscapeDataString(id);
        }
    }

    /// <summary>The value of <see cref="MinimumHeader"/> to store; null for the default.</summary>
    public static string? ReadMinimum(S3Call call) => call.Header(MinimumHeader) switch
    {
        null or "" or MinimumDefault => null,
        "varies_by_storage_class" and var other => other,
        _ => throw S3Exception.Request($"{MinimumHeader} must be {MinimumDefault} or varies_by_storage_class."),
    };

    public static void WriteMinimum(S3Call call, Bucket bucket) =>
        call.Answer[MinimumHeader] = bucket.Settings.DocumentOf(MinimumHeader) ?? MinimumDefault;

    private static LifecycleRule ReadRule(XElement element, Func<string> newId)
    {
        element.Only(
            "ID", "Status", "Prefix", "Filter", "Expiration", "NoncurrentVersionExpiration",
            "AbortIncompleteMultipartUpload");
        if (element.Exact("ID") is null or "")
        {
            element.One("ID")?.Remove();
            element.AddFirst(new XElement("ID", newId()));
        }
        var current = element.One("Expiration")?.Only("Days", "Date", LoneMarker);
        var old = element.One("NoncurrentVersionExpiration")?.Only("NoncurrentDays", "NewerNoncurrentVersions");
        var uploads = element.One("AbortIncompleteMultipartUpload")?.Only("DaysAfterInitiation");
        var rule = ReadFilter(element) with
        {
            Days = (int)(current?.Number("Days", 1) ?? 0),
            Date = current?.Word("Date") is { } date ? MidnightOf(date) : null,
            RemovesLoneMarkers = current?.Truth(LoneMarker) == true,
            NoncurrentDays = DaysIn(old, "NoncurrentDays"),
            NoncurrentKept = (int)(old?.Number("NewerNoncurrentVersions", 0) ?? 0),
            UploadDays = DaysIn(uploads, "DaysAfterInitiation"),
        };
        if ((current ?? old ?? uploads) is null || current is { HasElements: false }
            || new[] { rule.Days > 0, rule.Date is not null, rule.RemovesLoneMarkers }.Count(static has => has) > 1)
        {
            throw StrictXml.Malformed($"A rule needs an action. Expiration takes one of Days, Date and {LoneMarker}.");
        }
        return rule is { Tags: [], BytesMin: 0, BytesMax: long.MaxValue }
            or { UploadDays: 0, RemovesLoneMarkers: false }
            ? rule
            : throw S3Exception.Request("A rule for uploads or delete markers can filter only by prefix.");
    }

    private static LifecycleRule ReadFilter(XElement element)
    {
        var outer = element.One("Filter")?.Only("And", "Prefix", "Tag", Above, Below);
        if (outer is not null && (element.Exact("Prefix") is { Length: > 0 } || outer.Elements().Count(IsGiven) > 1))
        {
            throw StrictXml.Malformed("A rule has Prefix or Filter, and a filter joins several conditions with And.");
        }
        var filter = outer?.One("And") is { } and && IsGiven(and) ? and.Only("Prefix", "Tag", Above, Below) : outer;
        return new LifecycleRule(element.Exact("ID")!)
        {
            Prefix = (filter ?? element).Exact("Prefix") ?? "",
            Tags = [.. filter?.All("Tag").Select(TagOf) ?? []],
            BytesMin = filter?.Number(Above, 0, long.MaxValue - 1) + 1 ?? 0,
            BytesMax = filter?.Number(Below, 1, long.MaxValue) - 1 ?? long.MaxValue,
        };

        // Some clients send an empty prefix beside the condition that they mean.
        static bool IsGiven(XElement child) => child.Name.LocalName != "Prefix" || child.Value.Length > 0;
    }

    private static Field TagOf(XElement tag) => tag.Only("Key", "Value").Exact("Key") is { Length: > 0 } name
        ? new Field(name, tag.Exact("Value") ?? "")
        : throw StrictXml.Malformed("A tag needs a key.");

    private static int DaysIn(XElement? action, string name) =>
        action is null ? 0 : (int)(action.Number(name, 1) ?? throw StrictXml.Malformed($"{name} is missing."));

    private static DateTimeOffset MidnightOf(string text) =>
        IsoTime.Read(text) is { TimeOfDay.Ticks: 0 } date
            ? date
            : throw S3Exception.Argument("Date must be a midnight in UTC, such as 2030-01-31T00:00:00Z.");
}
