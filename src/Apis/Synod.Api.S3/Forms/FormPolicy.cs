using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;

namespace Synod.Api.S3.Forms;

/// <summary>What the signer of a form allows its holder to upload.</summary>
internal sealed partial class FormPolicy
{
    private const string Invalid = "InvalidPolicyDocument";

    /// <summary>The signature covers these fields in another way.</summary>
    private static readonly string[] Exempt =
    [
        "policy", "signature", "awsaccesskeyid", "x-amz-signature", "x-amz-algorithm", "x-amz-credential", "x-amz-date",
    ];

    private readonly List<(string Field, string Value, bool IsPrefix)> _conditions = [];
    private readonly DateTimeOffset _expiration;

    public FormPolicy(string base64)
    {
        // This decoder also takes line breaks, and needs no padding.
        var forUrls = base64.Replace('+', '-').Replace('/', '_');
        var text = Base64Url.IsValid(forUrls) && Base64Url.DecodeFromChars(forUrls) is var bytes && Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw new S3Exception(400, Invalid, "The policy must be JSON in Base64.");

        // S3 defines two escapes that JSON lacks.
        text = Escape().Replace(
            text, static escape => escape.Value switch { @"\$" => "$", @"\v" => @"\u000b", var other => other });
        _expiration = StrictJson.Read(text, Invalid, Read, allowsLastComma: true);
    }

    public long BytesMin { get; private set; }

    public long BytesMax { get; private set; } = long.MaxValue;

    /// <param name="fields">All fields by their names in small letters, with the bucket and the final key.</param>
    /// <param name="now">The time of the request.</param>
    public void Check(IReadOnlyDictionary<string, string> fields, DateTimeOffset now)
    {
        if (now > _expiration)
        {
            throw S3Exception.Denied("The policy of the form has expired.");
        }
        foreach (var (field, wanted, isPrefix) in _conditions)
        {
            var value = fields.GetValueOrDefault(field, "");
            // A browser takes the last type of a list, so each one must match.
            var values =
                isPrefix && field == "content-type" ? value.Split(',', StringSplitOptions.TrimEntries) : [value];
            if (!values.All(each => isPrefix ? each.StartsWith(wanted, StringComparison.Ordinal) : each == wanted))
            {
                throw S3Exception.Denied($"The field {field} does not meet its condition in the policy.");
            }
        }
        // A checksum can only restrict the upload.
        if (fields.Keys.Except(Exempt).Except(_conditions.Select(static condition => condition.Field))
            .FirstOrDefault(static field => !Checksum.IsHeader(field)) is { } extra)
        {
            throw S3Exception.Denied($"The policy has no condition for the field {extra}.");
        }
    }

    [GeneratedRegex(@"\\.")]
    private static partial Regex Escape();

    private static long BytesOf(JsonElement value) =>
        S3Call.Number(value.ValueKind == JsonValueKind.String ? value.Text() : value.GetRawText())
        ?? throw new JsonException("content-length-range takes two whole numbers from 0.");

    private DateTimeOffset Read(JsonElement policy)
    {
        foreach (var condition in policy.Only("expiration", "conditions").Needed("conditions").EnumerateArray())
        {
            Add(condition);
        }
        return IsoTime.Read(policy.Needed("expiration").Text())
            ?? throw new JsonException("The expiration must be a time such as 2030-01-31T12:00:00Z.");
    }

    private void Add(JsonElement condition)
    {
        if (condition.ValueKind == JsonValueKind.Object && condition.GetPropertyCount() > 0)
        {
            _conditions.AddRange(condition.EnumerateObject()
                .Select(static field => (field.Name.ToLowerInvariant(), field.Value.Text(), false)));
            return;
        }
        switch (condition.Items() is [var test, var a, var b] ? (test.Text().ToLowerInvariant(), a, b) : default)
        {
            case ("content-length-range", var least, var most):
                (BytesMin, BytesMax) = (Math.Max(BytesMin, BytesOf(least)), Math.Min(BytesMax, BytesOf(most)));
                break;
            case ("eq" or "starts-with", var name, var value) known when name.Text() is ['$', .. var field]:
                _conditions.Add((field.ToLowerInvariant(), value.Text(), known.Item1 != "eq"));
                break;
            default:
                throw new JsonException($"Synod does not understand the condition {condition.GetRawText()}.");
        }
    }
}
