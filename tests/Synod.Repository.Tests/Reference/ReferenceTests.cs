using System.Text.RegularExpressions;
using Synod.Client;

namespace Synod.Repository.Tests.Reference;

/// <summary>
/// Fills the parts of the manual between <c>&lt;!--=NAME--&gt;</c> and <c>&lt;!--/--&gt;</c> from the code. NAME is
/// one of the tables below, or <c>Type.Member</c> for a constant, the default of an option, or a log message.
/// The text around these parts is edited in the page itself.
/// </summary>
public sealed partial class ReferenceTests
{
    public static TheoryData<string> Pages =>
        [.. Repository.Files("docs", ".md").Where(page => GeneratedPart().IsMatch(Repository.Read(page)))];

    [Theory]
    [MemberData(nameof(Pages))]
    public void A_page_says_what_the_code_says(string path)
    {
        var page = Repository.Read(path).ReplaceLineEndings("\n");
        Approval.Check(path, GeneratedPart().Replace(page, part => Generate(part.Groups["name"].Value)));
    }

    [Fact]
    public void Every_warning_of_the_log_has_a_remedy()
    {
        const string Page = "docs/reference/log-messages.md";
        var listed = GeneratedPart().Matches(Repository.Read(Page)).Select(part => part.Groups["name"].Value);
        var warnings = Product.Warnings().ToList();
        Assert.NotEmpty(warnings);

        var rows = warnings.Except(listed)
            .Select(name => $"| <!--={name}-->{Generate(name)}<!--/--> | REMEDY |").ToList();
        Assert.True(rows.Count == 0, $"Add these rows to {Page}:\n{string.Join('\n', rows)}");
    }

    private static string Generate(string name) => name switch
    {
        "commands" => CommandTables.Commands(),
        "settings" => CommandTables.Settings(),
        "node-options" => OptionTable.Of(new SynodNodeOptions()),
        "client-options" => OptionTable.Of(new SynodClientOptions()),
        "metrics" => MetricTables.All(),
        "redis-commands" => RedisTable.Commands(),
        _ => Markdown.Value(name, Product.Read(name)),
    };

    [GeneratedRegex(@"(?<=<!--=(?<name>[\w.-]+)-->).*?(?=<!--/-->)", RegexOptions.Singleline)]
    private static partial Regex GeneratedPart();
}
