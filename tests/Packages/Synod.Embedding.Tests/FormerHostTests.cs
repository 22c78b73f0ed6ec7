using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting;
using Synod.Hosting.Serving;
using Synod.Node.Settings;
using Synod.Node.Stores.Groups;

namespace Synod.Embedding.Tests;

/// <summary>The manual of 0.5.0 showed how to start a <see cref="NodeHost"/> with groups.</summary>
public sealed class FormerHostTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-node-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait("Category", "Slow")]
    public async Task A_node_continues_with_the_directory_and_the_groups_of_a_host(uint number)
    {
        var url = new NodeUrl("127.0.0.1", TestPorts.Take());
        var settings = new NodeHostOptions
        {
            Name = "n1",
            DataDirectory = _directory,
            ListenClientUrls = [],
            AdvertiseClientUrls = [],
            ListenPeerUrl = url,
            InitialCluster = [new ClusterMember("n1", url)],
            Groups = [new GroupOptions { Number = number, Name = "counter", Create = static _ => new Counter() }],
        };
        await using (var host = await NodeHost.StartAsync(settings, NullLoggerFactory.Instance))
        {
            await Waiting.UntilAsync(() => Task.FromResult(host.Group("counter").Status.Serving));
            Assert.Null((await host.Group("counter").ExecuteAsync(Counter.Add(7))).Failure);
        }
        var options = new SynodNodeOptions { Name = "n1", DataDirectory = _directory, Members = { ["n1"] = $"{url}" } };
        for (var unused = 1; unused < number; unused++)
        {
            options.RemoveStateMachine($"unused-{unused}");
        }

        await using var node = await SynodNode.StartAsync(options.AddStateMachine<Counter>("counter"));

        Assert.Equal(7, await node.StateMachine<Counter>("counter").ReadAsync(static counter => counter.Total));
    }
}
