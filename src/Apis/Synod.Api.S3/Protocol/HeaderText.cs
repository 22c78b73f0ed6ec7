using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Net.Http.Headers;

namespace Synod.Api.S3.Protocol;

/// <summary>Encodes the value of a header that is not printable ASCII.</summary>
internal static partial class HeaderText
{
    [GeneratedRegex(
        """; *filename *= *("(?:[^"\\]|\\.)*"|[^;]*)""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex FileName { get; }

    /// <summary>A file name is encoded as in RFC 8187, which browsers read; everything else as in RFC 2047.</summary>
    public static string Encode(string name, string value)
    {
        var text = name == "content-disposition" && !IsPrintable(value) ? WithEncodedFileName(value) : value;
        return IsPrintable(text) ? text : $"=?UTF-8?B?{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}?=";
    }

    private static bool IsPrintable(string value) => !value.AsSpan().ContainsAnyExceptInRange(' ', '~');

    private static string WithEncodedFileName(string value)
    {
        var name = HeaderUtilities.UnescapeAsQuotedString(FileName.Match(value).Groups[1].Value).ToString();
        var hasEncodedName = value.Contains("filename*=", StringComparison.OrdinalIgnoreCase);
        return FileName.Replace(value, hasEncodedName ? "" : $"; filename*=UTF-8''{Uri.EscapeDataString(name)}", 1);
    }
}
