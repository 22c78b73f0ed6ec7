using System.Diagnostics;

namespace Synod.Repository.Tests;

/// <summary>The bugs of <c>eng/bugs/source-bugs.py</c>. Only the long tests compile them.</summary>
[Trait("Category", "System")]
public sealed class SourceBugTests
{
    [Fact]
    public async Task Every_bug_has_its_place_and_the_page_counts_them_as_the_script_does()
    {
        var start = new ProcessStartInfo("python3", [Repository.PathOf("eng/bugs/source-bugs.py"), "--list"])
        {
            RedirectStandardOutput = true,
        };
        using var script = Process.Start(start)!;
        var list = await script.StandardOutput.ReadToEndAsync();
        await script.WaitForExitAsync();

        Assert.True(script.ExitCode == 0, list);
        var bugs = list.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var rare = bugs.Count(static bug => bug.Contains("(rare;", StringComparison.Ordinal));
        var page = Repository.Read("tests/Synod.Simulation.Tests/README.md");
        Assert.Contains($"| 2,000 seeds | {bugs.Length - rare} bugs, ", page, StringComparison.Ordinal);
        Assert.Contains($"| more, or never | {rare} bugs ", page, StringComparison.Ordinal);
    }
}
