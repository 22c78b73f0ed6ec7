using Synod.Api.Zeo.Tests;
using Synod.Hosting;
using Synod.Transport.Tests.World;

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

    /// <summary>Otherwise two clusters with one id would grant the same locks.</summary>
    [Fact]
    public async Task A_copy_at_a_new_address_waits_for_the_operator()
    {
        await (await StartAsync("n1")).DisposeAsync();
        var copy = Directory.CreateDirectory(Path.Combine(_directory, "copy")).FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(_directory, "n1")))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }
        var birth = Path.Combine(copy, "birth");
        using var log = new CollectedLog(static () => { });

        var start = NodeHost.StartAsync(NodeWithApis.Read(copy, "--name=n1"), log, _deadline.Token);
        while (!start.IsCompleted && log.CountOf(birth) == 0)
        {
            await Task.Delay(20, _deadline.Token);
        }
        var hasWaited = !start.IsCompleted;
        File.Delete(birth);
        await using var confirmed = await start;
        Assert.True(hasWaited);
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
