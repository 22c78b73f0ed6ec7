using System.Text.RegularExpressions;

namespace Synod.Repository.Tests.Reference;

public sealed partial class CheckNamesTests
{
    [Fact]
    public void The_command_knows_exactly_the_checks_of_the_manual()
    {
        var documented =
            from section in Repository.Read("docs/reference/health-pages-and-checks.md").Split("\n## ")
            where section.Split('\r', '\n')[0] is "Causes" or "Checks"
            from name in NameInFirstCell().Matches(section)
            select name.Groups[1].Value;
        Assert.Equal(documented.Distinct().Order(), ((IEnumerable<string>)Product.Read("CheckNames.All")!).Order());
    }

    [GeneratedRegex(@"(?<=\n\|[^|\n]*)`(\w+)`")]
    private static partial Regex NameInFirstCell();
}
