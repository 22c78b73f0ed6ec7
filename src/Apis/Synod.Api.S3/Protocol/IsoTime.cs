using System.Globalization;
using System.Text.RegularExpressions;

namespace Synod.Api.S3.Protocol;

/// <summary>Reads the times of policies and settings.</summary>
internal static partial class IsoTime
{
    private static readonly string[] Formats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"];

    /// <summary>Returns the time in UTC, or null if the text is not in ISO 8601.</summary>
    public static DateTimeOffset? Read(string text) => DateTimeOffset.TryParseExact(
        FinerDigits().Replace(text, ""), Formats, CultureInfo.InvariantCulture,
        DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out var time) ? time : null;

    /// <summary>Go and Java write nanoseconds, but .NET reads only seven digits.</summary>
    [GeneratedRegex(@"(?<=\.[0-9]{7})[0-9]+")]
    private static partial Regex FinerDigits();
}
