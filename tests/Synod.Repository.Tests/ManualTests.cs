using System.Text.RegularExpressions;

namespace Synod.Repository.Tests;

/// <summary>The pages and decisions that comments and messages name exist, under the names of their titles.</summary>
public sealed partial class ManualTests
{
    private static readonly string[] Folders =
        ["src", "tools", "tests", "samples", "templates", "bench", "eng", "deploy", "docs"];

    private static readonly string[] TextEndings =
        [".cs", ".csproj", ".props", ".targets", ".md", ".sh", ".ps1", ".py", ".js", ".txt", ".yaml", ".service"];

    private static readonly Dictionary<string, string> Texts = Folders
        .SelectMany(folder => Repository.Files(folder, ""))
        .Where(file => TextEndings.Contains(Path.GetExtension(file)))
        .ToDictionary(file => file, Repository.Read);

    [Fact]
    public void Each_cited_decision_has_a_page()
    {
        var numbers = Repository.Files("docs/decisions", ".md").Select(page => Path.GetFileName(page)[..4]).ToList();
        var cited = Find(Decisions());

        Assert.NotEmpty(cited);
        Assert.Empty(cited.ExceptBy(numbers, each => each.Name));
    }

    [Fact]
    public void Each_named_page_or_script_exists()
    {
        var named = Find(PageOrScript());

        Assert.NotEmpty(named);
        Assert.DoesNotContain(named, each => !File.Exists(Repository.PathOf(each.Name)));
    }

    [Fact]
    public void A_page_has_the_name_of_its_title()
    {
        var misnamed = from page in Repository.Files("docs", ".md")
                       let name = Path.GetFileNameWithoutExtension(page)
                       let expected = NameOf(Texts[page].Split('\n')[0])
                       where name != expected && name is not ("README" or "0000-template")
                       select $"Rename {page} to {expected}.md.";

        Assert.Empty(misnamed);
    }

    private static List<(string File, string Name)> Find(Regex pattern) =>
    [
        .. from text in Texts
           from Match match in pattern.Matches(text.Value)
           from Capture name in match.Groups["name"].Captures
           select (text.Key, name.Value),
    ];

    private static string NameOf(string title)
    {
        var spelled = title.ToLowerInvariant().Replace("c#", "csharp").Replace(".net", "dotnet").Replace("'", "");
        return NotInName().Replace(spelled, "-").Trim('-');
    }

    [GeneratedRegex(@"[Dd]ecisions?[\s/#\[]+(?<name>\d{4})(?:(?:,|[\s/#]+and)[\s/#]+(?<name>\d{4}))*")]
    private static partial Regex Decisions();

    [GeneratedRegex(@"(?<![\w/])(?<name>docs/[\w/-]+\.md|eng/[\w/-]+\.(?:sh|py|ps1))\b")]
    private static partial Regex PageOrScript();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NotInName();
}
