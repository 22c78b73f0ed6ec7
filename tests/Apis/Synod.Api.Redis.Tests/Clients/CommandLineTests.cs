using System.Globalization;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Clients;

/// <summary>The programs of Debian's package redis-tools.</summary>
[Trait("Category", "System")]
public sealed class CommandLineTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    private string Port => server.Port.ToString(CultureInfo.InvariantCulture);

    [Claim("17")]
    [Fact]
    public async Task Redis_cli_works()
    {
        server.Registers.StopClock();
        var output = await ClientProgram.RunAsync(
            "redis-cli",
            "set greeting hello EX 100\nget greeting\nincr n\nttl greeting\nkeys gree*\nhello 3\nget none\n",
            "-p", Port);
        server.Registers.ResumeClock();
        Assert.StartsWith("OK\nhello\n1\n100\ngreeting\n", output, StringComparison.Ordinal);
        Assert.EndsWith("\n\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Redis_cli_scans_all_keys()
    {
        var names = Enumerable.Range(100, 55).Select(i => $"scan:{i}").ToList();
        await ClientProgram.RunAsync("redis-cli", string.Concat(names.Select(name => $"set {name} x\n")), "-p", Port);
        var output = await ClientProgram.RunAsync("redis-cli", null, "-p", Port, "--scan", "--pattern", "scan:*");
        Assert.Equal(names, output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Claim("17")]
    [Fact]
    public async Task Redis_benchmark_works_with_and_without_pipelining()
    {
        foreach (var pipeline in new[] { "1", "16" })
        {
            var output = await ClientProgram.RunAsync(
                "redis-benchmark", null, "-p", Port, "-n", "4000", "-r", "1000", "-P", pipeline, "--csv",
                "-t", "ping_inline,ping_mbulk,set,get,incr,mset");
            Assert.Equal(7, output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
            Assert.DoesNotContain("rror", output, StringComparison.Ordinal);
        }
    }
}
