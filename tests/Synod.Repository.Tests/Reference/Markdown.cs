using System.Collections;
using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using static System.FormattableString;

namespace Synod.Repository.Tests.Reference;

/// <summary>Writes tables, texts and values for the reference pages.</summary>
internal static partial class Markdown
{
    /// <summary>A table with an empty line before and after it.</summary>
    public static string Table(string[] headings, IEnumerable<string[]> rows)
    {
        string[][] lines = [headings, [.. headings.Select(_ => "---")], .. rows];
        return $"\n\n{string.Join('\n', lines.Select(cells => $"| {string.Join(" | ", cells.Select(Cell))} |"))}\n\n";
    }

    /// <summary>Plain text, with flags and addresses as code, and without accidental markup.</summary>
    public static string Text(string? text) =>
        CodeOrMarkup().Replace(text ?? "", match => match.Groups["code"].Success ? $"`{match}`" : $"\\{match}");

    /// <summary>A value with its unit. A number is a size if its name says so.</summary>
    public static string Value(string name, object? value) => value switch
    {
        null or "" or ICollection { Count: 0 } => "",
        LoggerMessageAttribute line => $"`{Cell(line.Message)}`",
        bool isOn => isOn ? "`true`" : "`false`",
        TimeSpan time => Invariant($"{time.TotalSeconds} s"),
        int or long when name.Contains("Bytes", StringComparison.Ordinal) =>
            Size(Convert.ToInt64(value, CultureInfo.InvariantCulture)),
        int or long => Invariant($"{value:N0}"),
        _ => Invariant($"`{value}`"),
    };

    private static string Size(long bytes) => bytes switch
    {
        0 => "0",
        >= 1 << 30 => Invariant($"{bytes / (double)(1 << 30):0.###} GiB"),
        >= 1 << 20 => Invariant($"{bytes / (double)(1 << 20):0.###} MiB"),
        >= 1 << 10 => Invariant($"{bytes / (double)(1 << 10):0.###} KiB"),
        _ => Invariant($"{bytes} bytes"),
    };

    private static string Cell(string text) =>
        WhiteSpace().Replace(text, " ").Trim().Replace("|", "\\|", StringComparison.Ordinal);

    [GeneratedRegex(@"(?<code>--[a-z][\w-]*|[\w+]+://\S*[\w/]|\$[A-Z_][A-Z0-9_]*)|[<*\\]")]
    private static partial Regex CodeOrMarkup();

    [GeneratedRegex(@"\s+")]
    private static partial Regex WhiteSpace();
}
