using System.Text.RegularExpressions;

namespace Synod.Repository.Tests;

/// <summary>A test that an attribute lists on a page.</summary>
/// <param name="Number">The heading that lists it.</param>
/// <param name="Name">Its method name.</param>
/// <param name="File">Its source file, from the root.</param>
internal sealed record ListedTest(string Number, string Name, string File)
{
    /// <summary>The name as a sentence, linked to the file.</summary>
    public string ToMarkdown() => $"- [{Name.Replace('_', ' ')}](../{File})";
}

/// <summary>
/// Pages that list tests. Text and headings are written by hand; the lists of tests below the headings come from
/// attributes on the tests, so a renamed test needs no edit of a page.
/// </summary>
internal static partial class TestListing
{
    private const string ItemStart = "- [";

    /// <summary>All tests with that attribute, in the order of their names.</summary>
    public static IReadOnlyList<ListedTest> Find(string attribute, string file, string source) =>
    [
        .. from match in Listing().Matches(source)
           where match.Groups["attribute"].Value == attribute
           from Match number in Text().Matches(match.Groups["numbers"].Value)
           select new ListedTest(number.Groups[1].Value, match.Groups["name"].Value, file),
    ];

    /// <summary>The page with the list below each heading <c>### NUMBER: text</c> generated again.</summary>
    /// <exception cref="InvalidOperationException">A test names a number that has no heading.</exception>
    public static string Update(string page, IEnumerable<ListedTest> tests)
    {
        var byNumber = tests.ToLookup(test => test.Number);
        var missing = byNumber.Select(group => group.Key).ToHashSet();
        List<string> lines = [];
        string? number = null;
        foreach (var line in page.Split('\n'))
        {
            if (line.StartsWith('#'))
            {
                FinishSection();
                number = Heading().Match(line) is { Success: true } heading ? heading.Groups[1].Value : null;
            }
            if (number is null || !line.StartsWith(ItemStart, StringComparison.Ordinal))
            {
                lines.Add(line);
            }
        }
        FinishSection();
        if (missing.Count > 0)
        {
            throw new InvalidOperationException($"The page has no heading for: {string.Join(", ", missing.Order())}");
        }
        return string.Join('\n', lines).TrimEnd('\n') + "\n";

        void FinishSection()
        {
            while (lines.Count > 0 && lines[^1].Length == 0)
            {
                lines.RemoveAt(lines.Count - 1);
            }
            if (number is not null && byNumber[number].Any())
            {
                lines.Add("");
                lines.AddRange(byNumber[number].OrderBy(test => test.Name, StringComparer.Ordinal).Select(
                    test => test.ToMarkdown()));
                missing.Remove(number);
            }
            if (lines.Count > 0)
            {
                lines.Add("");
            }
        }
    }

    [GeneratedRegex("""\[(?<attribute>Checklist|Scenario|Claim)\((?<numbers>[^)]*)\)\](?=.*?\b(?:void|Task) (?<name>\w+)\()""", RegexOptions.Singleline)]
    private static partial Regex Listing();

    [GeneratedRegex("\"([^\"]+)\"")]
    private static partial Regex Text();

    [GeneratedRegex("^### ([A-Z]?[0-9]+): ")]
    private static partial Regex Heading();
}
