using System.Text.RegularExpressions;

namespace Synod.EndToEnd.Tests;

/// <summary>What operators of etcd do at the quota, with the real etcdctl.</summary>
public sealed partial class QuotaRecoveryTests(ITestOutputHelper output)
{
    private const int QuotaBytes = 1 << 20;

    /// <summary>More than a sixteenth of the quota, so that each single version is worth a compaction.</summary>
    private static readonly string s_value = new('v', 100_000);

    private string _url = "";

    [Claim("7")]
    [Theory]
    [InlineData(null, true)]
    [InlineData("0", true)]
    [InlineData("0", false)]
    public async Task The_recovery_script_of_etcd_succeeds(string? retention, bool deletes)
    {
        await using var cluster = await TestCluster.StartAsync(output, 1,
        [
            $"--quota-backend-bytes={QuotaBytes}",
            .. retention is null ? Array.Empty<string>() : [$"--auto-compaction-retention={retention}"],
        ]);
        _url = cluster.Nodes[0].ClientUrl;
        var start = await RevisionAsync();
        for (var round = 0; round < 2; round++)
        {
            Assert.InRange(await FillAsync(count => deletes ? $"k{count}" : "k"), 8, 12);
            await TestCluster.WaitAsync("the alarm is raised", async () => await RunAsync("alarm", "list") != "");
            if (retention == "0")
            {
                // The compaction of a deletion is advanced by one revision.
                await RunAsync("get", "k", $"--rev={start + (deletes ? round : 0)}");
            }
            if (deletes)
            {
                await RunAsync("del", "--prefix", "k");
            }
            start = await RevisionAsync();
            await RunAsync("compact", $"{start}");
            await RunAsync("defrag");
            await RunAsync("alarm", "disarm");
        }
        await RunAsync("put", "after", s_value);
    }

    [GeneratedRegex("\"revision\":(\\d+)")]
    private static partial Regex Revision();

    private async Task<int> FillAsync(Func<int, string> keyOf)
    {
        for (var count = 0; ; count++)
        {
            Assert.True(count < 2 * QuotaBytes / s_value.Length, "No write is refused.");
            if (await RunningCommand.EtcdctlAsync(_url, "put", keyOf(count), s_value) is { ExitCode: not 0 } refused)
            {
                Assert.Contains("database space exceeded", refused.Everything, StringComparison.Ordinal);
                return count;
            }
        }
    }

    private async Task<long> RevisionAsync() => Convert.ToInt64(
        Revision().Match(await RunAsync("endpoint", "status", "--write-out=json")).Groups[1].Value, 10);

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await RunningCommand.EtcdctlAsync(_url, arguments);
        Assert.True(run.ExitCode == 0, $"etcdctl {arguments[0]}: {run.Everything}");
        return run.Output;
    }
}
