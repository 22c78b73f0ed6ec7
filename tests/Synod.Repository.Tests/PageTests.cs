using System.Text.RegularExpressions;

namespace Synod.Repository.Tests;

/// <summary>Examples on pages are code that a test runs, and links on pages lead to files that exist.</summary>
public sealed partial class PageTests
{
    private const string Readme = "README.md";

    /// <summary>
    /// The parts of tests and samples between <c>// page: NAME</c> and <c>// end of page</c>. A test runs every sample.
    /// </summary>
    private static readonly Dictionary<string, string> Examples = Repository.Files("tests", ".cs")
        .Concat(Repository.Files("samples", ".cs"))
        .Where(file => !file.EndsWith(nameof(PageTests) + ".cs", StringComparison.Ordinal))
        .SelectMany(file => Example().Matches(Repository.Read(file).ReplaceLineEndings("\n")))
        .ToDictionary(match => match.Groups[1].Value, match => Unindent(match.Groups[2].Value));

    public static TheoryData<string> PagesWithExamples =>
        [Readme, .. Repository.Files("docs", ".md").Where(page => CodeBlock().IsMatch(Repository.Read(page)))];

    /// <summary>
    /// A block gets the example with the name of its page, unless a comment <c>example: NAME</c> stands above it.
    /// </summary>
    [Theory]
    [MemberData(nameof(PagesWithExamples))]
    public void An_example_is_the_code_that_a_test_runs(string path)
    {
        var page = Repository.Read(path).ReplaceLineEndings("\n");
        HashSet<string> used = [];
        Approval.Check(path, CodeBlock().Replace(page, block =>
        {
            var name = block.Groups["name"] is { Success: true } given
                ? given.Value
                : Path.GetFileNameWithoutExtension(path);
            Assert.True(
                Examples.ContainsKey(name),
                $"{path} has C# code, but no test has a part that begins with \"// page: {name}\".");
            Assert.True(used.Add(name), $"{path} shows {name} twice. Put <!-- example: NAME --> above each C# block.");
            return $"{block.Groups["comment"].Value}```csharp\n{Examples[name]}```";
        }));
    }

    [Fact]
    public void Links_lead_to_files_and_headings_that_exist()
    {
        var broken = from page in Repository.Files(".", ".md")
                     from Match link in Link().Matches(Repository.Read(page))
                     let target = link.Groups[1].Value
                     where !target.Contains(':', StringComparison.Ordinal) && !LeadsSomewhere(page, target)
                     select $"{page}: {target}";
        Assert.Empty(broken);
    }

    private static bool LeadsSomewhere(string page, string target)
    {
        var parts = target.Split('#');
        var file = parts[0].Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, parts[0]);
        var path = Repository.PathOf(file);
        return parts.Length == 1
            ? Path.Exists(path)
            : File.Exists(path) && File.ReadLines(path).Any(line => line.StartsWith('#') && Anchor(line) == parts[1]);
    }

    /// <summary>The anchor that GitHub gives a heading.</summary>
    private static string Anchor(string heading) =>
        NotInAnchor().Replace(heading.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-');

    private static string Unindent(string code)
    {
        var lines = code.Split('\n');
        var indent = lines.Where(line => line.Trim().Length > 0).Min(line => line.Length - line.TrimStart().Length);
        return string.Join('\n', lines.Select(line => line.Length < indent ? "" : line[indent..])).TrimEnd(
            '\n', ' ') + "\n";
    }

    [GeneratedRegex(@"// page: ([a-z-]+)\n(.*?)// end of page", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"(?<comment><!-- example: (?<name>[a-z-]+) -->\n+)?```csharp\n.*?```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NotInAnchor();
}
