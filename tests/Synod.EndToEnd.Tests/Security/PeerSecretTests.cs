namespace Synod.EndToEnd.Tests.Security;

/// <summary>Fixed members whose peer URLs have <c>http:</c>, with a secret or with certificates.</summary>
public sealed class PeerSecretTests(ITestOutputHelper output)
{
    private static readonly string[] s_secret = ["--cluster-secret", "only the members know this"];

    [Fact]
    public async Task A_cluster_with_plain_links_gets_a_secret_in_two_rounds_of_restarts_under_writes()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var history = new History();
        using var clients = new RecordingClients(cluster, history);
        clients.Start(4);

        // In this order, a member with the secret both calls a plain one and is called by one.
        await RestartAsync(cluster, history, [1, 2, 0], [.. s_secret, "--insecure"]);
        await RestartAsync(cluster, history, [1, 2, 0], s_secret);

        await clients.StopAsync();
        await CrashTests.JudgeOnEveryNodeAsync(cluster, history);
        Assert.True(cluster.Nodes[1].HasLine("Calling n3", "without TLS"));
    }

    [Fact]
    public async Task A_cluster_with_plain_links_gets_certificates_member_by_member_under_writes()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var certs = Path.Combine(cluster.TemporaryDirectory, "certs");
        await SecuredCluster.SynodAsync($"certs init --directory {certs}");
        await SecuredCluster.SynodAsync($"certs member n1 n2 n3 --directory {certs}");
        var history = new History();
        using var clients = new RecordingClients(cluster, history);
        clients.Start(4);

        await RestartAsync(cluster, history, [1, 2, 0], ["--certs", certs, "--insecure"]);

        await clients.StopAsync();
        await CrashTests.JudgeOnEveryNodeAsync(cluster, history);
        Assert.False(cluster.Nodes[0].HasLine("without TLS"));
    }

    [Theory]
    [InlineData(0, null, "accepts only links with TLS")]
    [InlineData(2, null, "accepts only links with TLS")]
    [InlineData(0, "a stranger knows only this", "--cluster-secret must be the same on all members")]
    [InlineData(2, "a stranger knows only this", "--cluster-secret must be the same on all members")]
    public async Task An_empty_node_without_the_secret_gets_nothing_at_the_address_of_a_member(
        int place, string? secret, string reason)
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, s_secret);
        await cluster.PutEventuallyAsync("key", "hidden");
        var node = cluster.Nodes[place];
        await node.KillAsync();
        node.Wipe();
        string[] joins = ["--initial-cluster-state", "existing"];
        var before = node.Log.Length;

        node.Start([.. joins, .. secret is null ? [] : (string[])["--cluster-secret", secret]]);

        await node.WaitForLineAsync(reason);
        await cluster.Nodes[1].WaitForLineAsync(reason);
        await node.KillAsync();
        Assert.DoesNotContain("Connected to", node.Log[before..], StringComparison.Ordinal);
        Assert.Equal(["LOCK"], Directory.GetFileSystemEntries(node.DataDirectory).Select(Path.GetFileName));
        node.Start([.. joins, .. s_secret]);
        await cluster.WaitUntilVotingAsync(node);
        Assert.Equal("hidden", await cluster.LocalValueAsync(node, "key"));
    }

    [Fact]
    public async Task A_member_that_is_added_joins_with_the_secret_from_a_file()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1, s_secret);
        var file = Path.Combine(cluster.TemporaryDirectory, "secret.txt");
        await File.WriteAllTextAsync(file, $"\uFEFF{s_secret[1]}\r\n");
        var first = cluster.Nodes[0];
        var added = await cluster.NewNodeAsync("n2");

        var hint = await SecuredCluster.SynodAsync($"member add n2 {added.PeerUrl} --endpoints {first.ClientUrl}");
        added.Start("--initial-cluster-state", "existing", "--cluster-secret-file", file);

        Assert.Contains("--cluster-secret", hint, StringComparison.Ordinal);
        await cluster.WaitUntilVotingAsync(added);
    }

    /// <summary>While a member is down, each write needs the link between the other two.</summary>
    private static async Task RestartAsync(TestCluster cluster, History history, int[] order, string[] flags)
    {
        foreach (var node in order.Select(place => cluster.Nodes[place]))
        {
            Assert.Equal(0, await node.TerminateAsync());
            await history.WaitForMoreAsync($"while {node.Name} is down");
            node.Start(flags);
            await cluster.WaitUntilReadyAsync(node);
        }
    }
}
