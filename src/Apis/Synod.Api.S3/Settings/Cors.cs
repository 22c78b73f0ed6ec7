using System.Globalization;
using System.Xml.Linq;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Settings;

/// <summary>The rules by which pages of other origins may use a bucket.</summary>
internal static class Cors
{
    public const string Setting = "cors";

    private const int RulesMax = 100;

    /// <summary>No request can have more headers. Each one of a preflight is compared with all patterns.</summary>
    private const int HeadersMax = 100;

    private static readonly string[] Methods = ["GET", "HEAD", "PUT", "POST", "DELETE"];

    public static void Check(XElement root) => Read(root);

    /// <summary>Adds the headers for a request with an origin. Returns whether a rule allows the request.</summary>
    public static async Task<bool> ApplyAsync(S3Call call)
    {
        var (origin, announced) = (call.Header("origin"), call.Header("access-control-request-method"));
        var isPreflight = call.Method == "OPTIONS";
        if (origin is null || (isPreflight && announced is null))
        {
            throw new S3Exception(400, "BadRequest", "OPTIONS needs Origin and Access-Control-Request-Method.");
        }
        var headers = (isPreflight ? call.Header("access-control-request-headers") ?? "" : "").ToLowerInvariant()
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var bucket = BucketOperations.IsValidName(call.Target.Bucket)
            ? await call.Catalog.ReadBucketAsync(call.Target.Bucket)
            : null;
        var rules = bucket?.Settings.DocumentOf(Setting) is { } text ? Read(Xml.Parse(text)) : [];
        if (headers.Length > HeadersMax || !headers.Append(origin).All(IsToken) || rules.Find(Allows) is not { } rule)
        {
            return false;
        }
        var isForAll = rule.Origins.Contains("*");
        call.Answer.Vary = "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";
        call.Answer.AccessControlAllowOrigin = isForAll ? "*" : origin;
        call.Answer.AccessControlAllowCredentials = isForAll ? null : "true";
        call.Answer.AccessControlAllowMethods = Join(rule.Methods);
        call.Answer.AccessControlAllowHeaders = Join(headers);
        call.Answer.AccessControlExposeHeaders = Join(rule.Exposed);
        call.Answer.AccessControlMaxAge = rule.MaxAgeSeconds?.ToString(CultureInfo.InvariantCulture);
        return isPreflight || rule.Methods.Contains(call.Method);

        bool Allows(Rule each) => each.Methods.Contains(announced ?? call.Method)
            && each.Origins.Any(pattern => Wildcards.MatchEnds(pattern, origin))
            && headers.All(header => each.Headers.Any(pattern => Wildcards.MatchEnds(pattern, header)));
    }

    /// <summary>
    /// Without authentication a page has all rights. A rule then opens the objects of its bucket, and nothing else.
    /// </summary>
    public static bool ConcernsOnlyObjects(S3Call call) => !CopySource.IsIn(call) && (call.Target.Key.Length > 0
        ? call.Target.Subresource is not "acl"
        : call.Method is "GET" or "HEAD" or "POST"
            && call.Target.Subresource is null or "versions" or "uploads" or "delete" or "location");

    private static string? Join(string[] names) => names.Length > 0 ? string.Join(", ", names) : null;

    private static bool IsToken(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExceptInRange('!', '~');

    private static List<Rule> Read(XElement root) =>
        root.Named("CORSConfiguration").Only("CORSRule").Elements().Select(ReadRule).ToList() is
        { Count: > 0 and <= RulesMax } rules
            ? rules
            : throw StrictXml.Malformed($"A configuration has 1 to {RulesMax} elements CORSRule.");

    private static Rule ReadRule(XElement element)
    {
        element.Only("ID", "AllowedOrigin", "AllowedMethod", "AllowedHeader", "ExposeHeader", "MaxAgeSeconds");
        var rule = new Rule(
            element.Words("AllowedOrigin"), element.Words("AllowedMethod"), element.Words("AllowedHeader"),
            element.Words("ExposeHeader"), element.Number("MaxAgeSeconds", 0));
        if (rule.Origins.Length == 0 || rule.Methods.Length == 0 || rule.Methods.Except(Methods).Any())
        {
            throw S3Exception.Request($"A rule needs an origin, and one method or more of {Join(Methods)}.");
        }
        return rule.Origins.Concat(rule.Headers).Concat(rule.Exposed).All(static text =>
            IsToken(text) && text.AsSpan().Count('*') <= 1 && !text.AsSpan().ContainsAny('?', ',') && text[^1] != '/')
            ? rule
            : throw S3Exception.Request(
                "Each element names one header, or one origin such as https://*.example.com, with at most one *.");
    }

    private sealed record Rule(
        string[] Origins, string[] Methods, string[] Headers, string[] Exposed, long? MaxAgeSeconds);
}
