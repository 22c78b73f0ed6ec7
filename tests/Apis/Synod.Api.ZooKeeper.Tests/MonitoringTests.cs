using System.Globalization;

namespace Synod.Api.ZooKeeper.Tests;

/// <summary>What operators see of a member: words, metrics and the log.</summary>
public sealed class MonitoringTests : IAsyncLifetime
{
    private ServerUnderTest Server { get; } = new();

    public ValueTask InitializeAsync() => Server.InitializeAsync();

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    [Fact]
    public async Task Gauges_count_nodes_sessions_and_watches()
    {
        using var client = await Server.OpenAsync();
        await client.RunAsync(
            Call.Create("/a"), Call.Create("/b", CreateMode.Ephemeral), Call.Get("/a", watch: true),
            Call.Get("/b", watch: true), Call.Children("/", watch: true));
        using var http = new HttpClient();
        var page = (await http.GetStringAsync($"{Server.Options.ListenClientUrls[0]}/metrics")).Split('\n');
        Assert.All(
            ["nodes 6", "ephemerals 1", "sessions 1", "watches 3", "is_leader 1", "data_bytes 48"],
            line => Assert.Contains($"synod_zookeeper_{line}", page));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Packets_latency_and_outstanding_requests_are_measured()
    {
        using var client = await Server.OpenAsync();
        await client.RunAsync(Call.Create("/large", data: new('x', 1_000_000)));
        var before = await FiguresAsync();
        await client.RunAsync(Call.Get("/large", watch: true), Call.Set("/large", new('y', 1_000_000)));
        var after = await FiguresAsync();
        // Each word is a packet in both directions, and the watch has sent an event.
        Assert.Equal(3, after["zk_packets_received"] - before["zk_packets_received"]);
        Assert.Equal(4, after["zk_packets_sent"] - before["zk_packets_sent"]);
        Assert.Equal(1_000_088, after["zk_max_client_response_size"]);

        // Requests wait while their client does not read.
        var calls = Enumerable.Repeat(Call.Get("/large"), 50).ToArray();
        await client.SendAsync(calls);
        await ServerUnderTest.UntilAsync(async () => (await FiguresAsync())["zk_outstanding_requests"] > 0);
        var waitingAt = (await FiguresAsync())["zk_uptime"];
        await ServerUnderTest.UntilAsync(async () => (await FiguresAsync())["zk_uptime"] > waitingAt + 50);
        foreach (var _ in calls)
        {
            await client.ReceiveAsync();
        }
        after = await FiguresAsync();
        Assert.Equal(0, after["zk_outstanding_requests"]);
        Assert.InRange(after["zk_max_latency"], 50, after["zk_uptime"]);
        Assert.InRange(after["zk_avg_latency"], after["zk_min_latency"] + 0.01, after["zk_max_latency"]);
    }

    [Theory]
    [InlineData("dump")]
    [InlineData("wchc")]
    [InlineData("wchp")]
    public async Task Words_hide_the_names_that_ACLs_protect(string word)
    {
        using var client = await Server.OpenAsync();
        await client.RunAsync(
            Call.Digest("ann:secret"), Call.Create("/closed", acl: [new(31, "auth", "")]),
            Call.Create("/closed/secret"), Call.Create("/closed/secret/lock", CreateMode.Ephemeral),
            Call.Get("/closed/secret/lock", watch: true));
        var text = await RawClient.WordAsync(Server.Port, word);
        Assert.Contains("/closed/*\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_path_adds_no_line_and_a_long_answer_is_cut()
    {
        using var client = await Server.OpenAsync();
        await client.CallAsync(Call.Exists("/a\n/b", watch: true));
        Assert.Equal($"/a?/b\n\t0x{client.Session:x}\n\n", await RawClient.WordAsync(Server.Port, "wchp"));
        await client.RunAsync(
            [.. "abcde".Select(static name => Call.Create($"/{new string(name, 1_000_000)}", CreateMode.Ephemeral))]);
        Assert.EndsWith(
            "d\nThe answer is cut, because it exceeds 4194304 characters.\n",
            await RawClient.WordAsync(Server.Port, "dump"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_refused_feature_gets_a_line_in_the_log()
    {
        using var client = await Server.OpenAsync();
        await client.CallAsync(new(OpCode.Sasl, ""));
        await client.CallAsync(Call.Multi(Call.Create("/a"), Call.Create("/zookeeper/quota/a")));
        await client.CallAsync(new(OpCode.Reconfig, null, null, "", -1L));
        foreach (var cause in new[] { "SASL is", "quotas are", "reconfig is" })
        {
            await Server.WaitForLineAsync($"is refused: {cause} not supported");
        }
    }

    private async Task<Dictionary<string, double>> FiguresAsync() =>
        (await RawClient.WordAsync(Server.Port, "mntr")).Split('\n')[2..^1].Select(static line => line.Split('\t'))
        .ToDictionary(static parts => parts[0], static parts => double.Parse(parts[1], CultureInfo.InvariantCulture));
}
