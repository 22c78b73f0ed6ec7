using Synod.Client.Etcd;
using Synod.Server.CommandLine;
using Synod.Server.Registers;
using Synod.Server.Undo;
using Synod.Server.Undo.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.Server.Tests.Undo;

[Trait("Category", "Slow")]
public sealed class UndoClusterTests : UndoTest
{
    private const string AllParts = "--prefix app --bucket app --zookeeper /app";

    private string[] Addresses =>
    [
        $"--endpoints={Endpoint}", $"--redis-endpoints={RedisAddress}", $"--s3-endpoints={S3Address}",
        $"--zookeeper-endpoints={TreeAddress}",
    ];

    [Fact]
    public async Task An_address_of_another_cluster_changes_nothing_in_either()
    {
        await FillAsync();
        await using var other = new UndoClusterTests();
        await other.InitializeAsync();

        for (var stray = 0; stray < Addresses.Length; stray++)
        {
            var addresses = other.Addresses;
            addresses[stray] = Addresses[stray];
            Assert.Matches("nothing was changed: .* belongs to the cluster", await RunAsync(1, AllParts, addresses));
        }
        // The operator has named a cluster, even if the part does not need its client port.
        Assert.Matches(
            "nothing was changed: .* belongs to the cluster",
            await RunAsync(1, "--bucket app", [Addresses[0], .. other.Addresses[1..]]));

        Assert.DoesNotContain("equal", await RunAsync(0, AllParts, other.Addresses), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_address_is_explained()
    {
        await FillAsync();

        Assert.Contains(
            "only http and https", await RunAsync(2, "--bucket app", [Addresses[0], $"--s3-endpoints=s3://{S3Address}"]),
            StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(int exitCode, string parts, string[] addresses)
    {
        using var text = new StringWriter();
        var actual = await SynodCommandLine.RunAsync(
            ["undo", Backup, "--yes", .. parts.Split(' '), .. addresses], text, text);
        Assert.True(actual == exitCode, $"Exit code {actual}: {text}");
        return $"{text}";
    }

    /// <summary>Makes a backup with data in each store.</summary>
    private async Task FillAsync()
    {
        var timeout = TimeSpan.FromMinutes(1);
        await SynodAsync("put app 1");
        await using var redis = await RegisterClient.ConnectAsync(RedisAddress, timeout, ClientCredentials.None);
        await redis.SendAsync("set", "app", "1");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var path in new[] { "app", "app/a" })
        {
            (await http.PutAsync($"http://{S3Address}/{path}", null, Deadline)).EnsureSuccessStatusCode();
        }
        await using var tree = new TreeClient(
            new Target(() => TreeAddress, ClientCredentials.None, timeout, Deadline), [.. Paths.Root]);
        await tree.CallAsync(TreeRequest.Of(OpCode.Create, [.. "/app"u8], static body =>
        {
            body.Buffer("1"u8);
            body.Raw(Acls.Open);
            body.Int((int)CreateMode.Persistent);
        }));
        await BackUpAsync();
    }
}
