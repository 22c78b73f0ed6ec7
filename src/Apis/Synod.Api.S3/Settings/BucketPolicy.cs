using System.Text.Json;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Settings;

/// <summary>A policy that lets every client read or list. Any other policy is refused.</summary>
internal sealed class BucketPolicy
{
    public const string Setting = "policy";
    public const string GetObject = "s3:GetObject";
    public const string GetVersion = "s3:GetObjectVersion";
    public const string List = "s3:ListBucket";
    public const string ListVersions = "s3:ListBucketVersions";
    public const string GetLocation = "s3:GetBucketLocation";

    private const string Arn = "arn:aws:s3:::";

    private static readonly string[] Known = [GetObject, GetVersion, List, ListVersions, GetLocation];

    private readonly string _bucket;
    private readonly Statement[] _statements;

    public BucketPolicy(string bucket, string text)
    {
        _bucket = bucket;
        _statements = StrictJson.Read(text, "MalformedPolicy", ReadAll);
    }

    /// <param name="action">One of the constants.</param>
    /// <param name="key">Empty for an action on the bucket.</param>
    /// <param name="prefix">The prefix of a listing.</param>
    public bool Allows(string action, string key, string prefix) => _statements.Any(statement =>
        statement.Actions.Contains(action)
        && (key.Length == 0 ? statement.HasBucket : Wildcards.MatchAny(statement.Keys, key))
        && statement.Conditions.All(holds => holds(prefix)));

    private static string Literal(JsonElement value) =>
        value.Text() is var text && !text.Contains("${", StringComparison.Ordinal)
            ? text
            : throw new JsonException("Synod does not support variables.");

    private static string ActionOf(JsonElement value) =>
        Known.FirstOrDefault(known => known.Equals(value.Text(), StringComparison.OrdinalIgnoreCase))
        ?? throw new JsonException(
            $"Synod does not support the action {value.Text()}, but only {string.Join(", ", Known)}.");

    private static Func<string, bool> ConditionOf(JsonProperty test)
    {
        string[] values = [.. test.Value.Only("s3:prefix").Needed("s3:prefix").Items().Select(Literal)];
        // A longer prefix lists nothing, and would multiply the work of the patterns.
        return test.Name == "StringEquals"
            ? values.Contains
            : prefix => prefix.Length <= RequestTarget.KeyBytesMax && Wildcards.MatchAny(values, prefix);
    }

    private Statement[] ReadAll(JsonElement policy) =>
        policy.Only("Version", "Id", "Statement").TryGetProperty("Version", out var version)
        && version.Text() is not ("2012-10-17" or "2008-10-17")
            ? throw new JsonException("The version must be 2012-10-17.")
            : [.. policy.Needed("Statement").Items().Select(Read)];

    private Statement Read(JsonElement statement)
    {
        var principal = statement.Only("Sid", "Effect", "Principal", "Action", "Resource", "Condition")
            .Needed("Principal");
        var names = principal.ValueKind == JsonValueKind.Object ? principal.Only("AWS").Needed("AWS") : principal;
        if (statement.Needed("Effect").Text() != "Allow" || names.Items().Any(static name => name.Text() != "*"))
        {
            throw new JsonException(
                "Synod supports only the effect Allow for the principal \"*\". Roles give rights to single users.");
        }
        string[] actions = [.. statement.Needed("Action").Items().Select(ActionOf)];
        string[] resources = [.. statement.Needed("Resource").Items().Select(Literal)];
        var (own, below) = (Arn + _bucket, $"{Arn}{_bucket}/");
        string[] keys =
        [
            .. resources.Where(resource => resource != own).Select(resource =>
                resource.StartsWith(below, StringComparison.Ordinal)
                    ? resource[below.Length..]
                    : throw new JsonException($"A resource must be {own}, or begin with {below}.")),
        ];
        Func<string, bool>[] conditions = statement.TryGetProperty("Condition", out var condition)
            ? [.. condition.Only("StringEquals", "StringLike").EnumerateObject().Select(ConditionOf)]
            : [];
        if (conditions.Length > 0 && actions.Any(static action => action is not (List or ListVersions)))
        {
            throw new JsonException("The condition s3:prefix applies only to listings.");
        }
        return actions.Any(action => action is GetObject or GetVersion ? keys.Length > 0 : resources.Contains(own))
            ? new Statement(actions, resources.Contains(own), keys, conditions)
            : throw new JsonException($"No action applies to a resource. Objects are named like {below}*.");
    }

    private sealed record Statement(string[] Actions, bool HasBucket, string[] Keys, Func<string, bool>[] Conditions);
}
