using Synod.Api.Zeo.Tests;
using Synod.Hosting;

namespace Synod.Server.Tests.Apis;

[Trait("Category", "Slow")]
public sealed class MovedNodeTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-moved-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));

    public void Dispose()
    {
        _deadline.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>Each start gets another peer address.</summary>
    [Fact]
    public async Task A_lone_node_keeps_its_cluster_and_all_stores_at_a_new_address()
    {
        var first = await IdentityAsync();
        Assert.Equal(first, await IdentityAsync());
        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => StartAsync("n1", "--initial-cluster-token=x"));
        Assert.Matches("another cluster token", refusal.Message);
        File.Delete(Path.Combine(_directory, "n1", "initial-cluster")); // As in a directory of 0.4.0.
        Assert.Equal(first, await IdentityAsync());

        async Task<string> IdentityAsync()
        {
            await using var node = await StartAsync(
                "n1", $"--listen-redis-urls=redis://127.0.0.1:{TestPorts.Take()}",
                $"--listen-counter-urls=counter://127.0.0.1:{TestPorts.Take()}");
            return await node.GetAsync("/identity");
        }
    }

    [Fact]
    public async Task A_larger_cluster_prints_its_old_list_and_the_remedy()
    {
        var urls = Enumerable.Range(0, 4).Select(_ => $"{ServerUnderTest.FreeUrl()}").ToArray();
        var old = $"n1={urls[0]},n2={urls[1]}";
        var nodes = await Task.WhenAll(
            StartAsync("n1", "--initial-cluster", old, "--listen-peer-urls", urls[0]),
            StartAsync("n2", "--initial-cluster", old, "--listen-peer-urls", urls[1]));
        await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));

        var refusal = await Assert.ThrowsAsync<NodeStartException>(
            () => StartAsync("n1", $"--initial-cluster=n1={urls[2]},n2={urls[3]}", "--listen-peer-urls", urls[2]));
        Assert.Matches($"{old}.*synod member update.*synod recover", refusal.Message);
        await Assert.ThrowsAsync<NodeStartException>(() => StartAsync("n1")); // It must not go on alone.
    }

    private Task<NodeWithApis> StartAsync(string name, params string[] flags) => NodeWithApis.StartAsync(
        NodeWithApis.Read(Path.Combine(_directory, name), [$"--name={name}", .. flags]), _deadline.Token);
}
