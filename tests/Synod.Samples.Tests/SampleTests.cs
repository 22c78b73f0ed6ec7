using System.Reflection;

namespace Synod.Samples.Tests;

/// <summary>Runs a sample in this process, and reads its console.</summary>
public sealed class SampleTests
{
    [Fact]
    public void A_reachable_member_leads_and_the_old_leader_steps_down()
    {
        var lines = Run("Synod.Samples.Leadership");
        Assert.Contains("  n1 follows 1.1.1, believes that it leads", lines);
        Assert.Equal(["  n2 follows 2.2.1, believes that it leads", "  n3 follows 2.2.1"], lines[^2..]);
        Assert.DoesNotContain("believes", lines[^3], StringComparison.Ordinal);
    }

    private static string[] Run(string sample, params string[] args)
    {
        var output = Console.Out;
        using var written = new StringWriter();
        try
        {
            Console.SetOut(written);
            var exitCode = Assembly.Load(sample).EntryPoint!.Invoke(null, [args]);
            Assert.Equal(0, exitCode);
        }
        finally
        {
            Console.SetOut(output);
        }
        return written.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }
}
