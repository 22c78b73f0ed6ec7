using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Clients;

/// <summary>The commands on pages of docs/ get the answers that the pages show.</summary>
[Trait("Category", "System")]
public sealed partial class PageTests
{
    [Theory]
    [InlineData("protocols/redis-clients")]
    [InlineData("concepts/leases-and-fencing")]
    public async Task Commands_on_a_page_answer_as_shown(string page)
    {
        var blocks = RedisBlock().Matches(await File.ReadAllTextAsync(PathOf(page)));
        Assert.NotEmpty(blocks);
        // Versions and tokens begin again for each page.
        var server = new RedisUnderTest();
        await server.InitializeAsync();
        foreach (var block in blocks.Select(block => block.Groups[1].Value))
        {
            var lines = block.Split('\n').ToLookup(line => line.StartsWith("> ", StringComparison.Ordinal));
            var answers = await ClientProgram.RunAsync(
                "redis-cli", string.Concat(lines[true].Select(line => line[2..] + "\n")),
                "-p", server.Port.ToString(CultureInfo.InvariantCulture), "--no-raw");
            Assert.Equal(lines[false].Where(IsAnswer), answers.Split('\n').Where(IsAnswer));
        }
        await server.DisposeAsync();
    }

    // redis-cli adds the time of a slow command, for example "(0.72s)".
    private static bool IsAnswer(string line) => line.Length > 0 && !SlowCommand().IsMatch(line);

    private static string PathOf(string page, [CallerFilePath] string thisFile = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(thisFile)!, "..", "..", "..", "..", "docs", page + ".md"));

    [GeneratedRegex(@"```redis\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex RedisBlock();

    [GeneratedRegex(@"^\(\d+\.\d+s\)$")]
    private static partial Regex SlowCommand();
}
