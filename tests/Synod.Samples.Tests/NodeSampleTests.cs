using System.Diagnostics;
using System.Globalization;

namespace Synod.Samples.Tests;

/// <summary>Runs the samples that start whole nodes, each as a process of its own.</summary>
public sealed class NodeSampleTests
{
    private const int PortsOfASample = 40;

    [Fact]
    [Trait("Category", "Long")]
    public async Task Three_members_count_the_same_although_one_was_killed()
    {
        var lines = await RunAsync("Synod.Samples.StateMachine");
        Assert.StartsWith("totals: ", lines[^1], StringComparison.Ordinal);
        Assert.Single(lines[^1]["totals: ".Length..].Split(", ").Distinct());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_map_in_RocksDB_applies_no_command_again_after_a_restart() =>
        Assert.Equal(
            ["wrote 5000 entries", "after the restart: 5000 entries, 0 commands applied again"], await RunAsync(
                "Synod.Samples.RocksDb"));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_shop_keeps_its_objects_in_the_database() => Assert.Equal(
        ["Ada lives in Paris.", "Order 1: 90", "Order 2: 250"], await RunAsync("Synod.Samples.Objects"));

    [Fact]
    [Trait("Category", "Long")]
    public async Task Three_silos_keep_grains_and_reminders_through_a_kill_and_a_rolling_deployment() => Assert.Equal(
        [
            "at the start: 12 visits, and each reminder has fired",
            "after a silo was killed: 24 visits, and each reminder has fired",
            "after silo 1 was replaced: 36 visits, and each reminder has fired",
            "after silo 2 was replaced: 48 visits, and each reminder has fired",
            "after silo 3 was replaced: 60 visits, and each reminder has fired",
        ],
        await RunAsync("Synod.Samples.Orleans"));

    private static async Task<string[]> RunAsync(string sample)
    {
        var directory = Directory.CreateTempSubdirectory("synod-sample-");
        using var process = Process.Start(new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, sample))
        {
            ArgumentList = { FreePorts().ToString(CultureInfo.InvariantCulture) },
            WorkingDirectory = directory.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"exit code {process.ExitCode}: {output}{await errors}");
        directory.Delete(recursive: true);
        return output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>The first of some adjacent ports that no process listens on.</summary>
    internal static int FreePorts() => TestPorts.Take(PortsOfASample);
}
