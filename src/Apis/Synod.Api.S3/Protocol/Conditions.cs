using Microsoft.Net.Http.Headers;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Protocol;

/// <summary>The headers <c>If-Match</c>, <c>If-None-Match</c> and their relatives.</summary>
internal static class Conditions
{
    /// <summary>
    /// Returns false for "not modified", and throws for the other failures. Tags take precedence over times.
    /// </summary>
    public static bool AllowRead(S3Call call, ObjectVersion version, string prefix = "")
    {
        if (call.Header(prefix + "if-match") is { } required
            ? !Matches(required, version)
            : IsModifiedSince(call, prefix + "if-unmodified-since", version) == true)
        {
            throw S3Exception.ConditionFailed();
        }
        return call.Header(prefix + "if-none-match") is { } known
            ? !MatchesWeakly(known, version)
            : IsModifiedSince(call, prefix + "if-modified-since", version) != false;
    }

    /// <summary>
    /// Call it inside the change of the register, so that only one of several competing writers succeeds.
    /// </summary>
    public static void CheckWrite(S3Call call, ObjectVersion? current)
    {
        if ((call.Header("if-match") is { } required && !Matches(required, current ?? throw S3Exception.NoSuchKey()))
            || (call.Header("if-none-match") is { } refused && current is not null && MatchesWeakly(refused, current)))
        {
            throw S3Exception.ConditionFailed();
        }
    }

    public static bool AreInWrite(S3Call call) => (call.Header("if-match") ?? call.Header("if-none-match")) is not null;

    public static bool Matches(string tags, ObjectVersion version) =>
        tags.Split(',', StringSplitOptions.TrimEntries).Any(tag => tag == "*" || tag.Trim('"') == version.ETag);

    /// <summary>A proxy that compresses an answer marks its tag as weak.</summary>
    private static bool MatchesWeakly(string tags, ObjectVersion version) =>
        Matches(tags.Replace("W/", "", StringComparison.Ordinal), version);

    /// <summary>Browsers send invalid dates in <c>If-Modified-Since</c>, which then only costs a download.</summary>
    private static bool? IsModifiedSince(S3Call call, string header, ObjectVersion version) =>
        call.Header(header) is not { Length: > 0 } date ? null
        : HeaderUtilities.TryParseDate(date, out var time)
            ? version.Modified.ToUnixTimeSeconds() > time.ToUnixTimeSeconds()
        : header == "if-modified-since" ? null
        : throw S3Exception.Argument($"{header} must be a date such as Sat, 01 Jan 2000 00:00:00 GMT.");
}
