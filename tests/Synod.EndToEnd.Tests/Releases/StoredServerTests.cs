using Xunit.Abstractions;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>The data directories of three servers of a release open, and every store answers as that release did.</summary>
/// <remarks>The members were killed. n3 was killed earlier, so it lacks the last changes of every store.</remarks>
public sealed class StoredServerTests(ITestOutputHelper output) : IDisposable
{
    private const string Answers = "answers.txt";

    private static readonly string[] s_often = ["--snapshot-count", "100"];

    // The addresses of the peers are part of the cluster's identity.
    private static readonly NodePlace[] s_places =
        [.. Enumerable.Range(1, 3).Select(i => new NodePlace("127.0.0.1", $"127.181.8.{i}", []) { PeerPort = 2380 })];

    private readonly AllStores _stores = new();

    public void Dispose() => _stores.Dispose();

    [Theory]
    [InlineData(4)]
    public async Task Every_store_has_its_content_on_every_member_and_takes_changes(int format)
    {
        var archive = Release.PathOf($"format-{format}-servers.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await RecordAsync(archive);
        }
        await using var cluster = await StartAsync(directory => DirectoryArchive.Unpack(archive, directory));
        var content = new StoredContent(_stores, cluster);
        var expected = await File.ReadAllTextAsync(Path.Combine(cluster.TemporaryDirectory, Answers));
        foreach (var answers in await Task.WhenAll(cluster.Nodes.Select(content.ReadAsync)))
        {
            Assert.Equal(expected, answers);
        }
        await content.AssertContinuesAsync(cluster.Nodes[2]);
    }

    private async Task<TestCluster> StartAsync(Action<string> prepare)
    {
        var cluster = await TestCluster.StartAsync(
            output, s_places, created => Task.Run(() => prepare(created.TemporaryDirectory)), [.. _stores.Flags, .. s_often]);
        await _stores.WaitUntilServingAsync(cluster.Nodes);
        return cluster;
    }

    private async Task RecordAsync(string archive)
    {
        await using var cluster = await StartAsync(static _ => { });
        var content = new StoredContent(_stores, cluster);
        await content.WriteAsync(cluster.Nodes[0]);
        await cluster.Nodes[2].KillAsync();
        await cluster.PutEventuallyAsync("late", "n3 lacks it", cluster.Nodes[1]);
        await content.WriteMoreAsync(cluster.Nodes[1]);
        await File.WriteAllTextAsync(
            Path.Combine(cluster.TemporaryDirectory, Answers), await content.ReadAsync(cluster.Nodes[0]));
        await Task.WhenAll(cluster.Nodes.Take(2).Select(node => node.KillAsync()));
        DirectoryArchive.Pack(cluster.TemporaryDirectory, archive);
    }
}
