using System.Net;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>The data directories of three voters and two learners with <c>--s3-copies 3</c> open.</summary>
/// <remarks>The members were killed. n5 was killed earlier, so the others have chunks of its share.</remarks>
public sealed class StoredCopiesTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Voters = 3;
    private const int Members = 5;
    private const int EarlyObjects = 30;
    private const int Objects = 40;

    /// <summary>The object is written while n5 runs, and deleted while it is down.</summary>
    private const int Deleted = 2;

    /// <summary>The object is written while n5 runs, and replaced while it is down.</summary>
    private const int Replaced = 3;

    private readonly AllStores _stores = new();
    private readonly List<NodeUnderTest> _learners = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await StopLearnersAsync();
        _stores.Dispose();
    }

    [Theory]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public Task Every_member_serves_every_object_and_the_content_regains_three_copies(int format) =>
        AssertWholeAsync(format, secondExecutable: null);

    /// <summary>With an older archive, the learners would count as a third release, which stops a member.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task The_content_regains_three_copies_beside_a_member_of_the_last_release() =>
        await AssertWholeAsync(8, await RollingUpgradeTests.LastExecutableAsync());

    private async Task AssertWholeAsync(int format, string? secondExecutable)
    {
        var archive = Release.PathOf($"format-{format}-copies.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await RecordAsync(archive);
        }
        await using var cluster = await StartVotersAsync(created =>
        {
            DirectoryArchive.Unpack(archive, created.TemporaryDirectory);
            created.Nodes[1].Executable = secondExecutable ?? created.Nodes[1].Executable;
        });
        for (var number = Voters + 1; number <= Members; number++)
        {
            Start(NewLearner(cluster, number));
        }
        foreach (var node in cluster.Nodes.Concat(_learners))
        {
            await cluster.WaitUntilReadyAsync(node);
            await AssertObjectsAsync(node);
        }
        Assert.Matches(@"\nn4 +attic +\d\d %", await WaitForThreeCopiesAsync(cluster));
        await PutAsync(_learners[1], "new", ContentOf(Objects));

        // The voters have a copy of each chunk only if the status is right.
        await WaitForThreeCopiesAsync(cluster);
        await StopLearnersAsync();
        await AssertObjectsAsync(cluster.Nodes[0]);
        Assert.Equal(ContentOf(Objects), await GetAsync(cluster.Nodes[0], "new"));
    }

    /// <summary>The lengths give objects inside their metadata, with a short or long chunk, and with several.</summary>
    private static string ContentOf(int number)
    {
        var lines = (number % 10) switch { 0 => 5, 1 => 500, 9 => 200_000, _ => 20_000 };
        return string.Concat(Enumerable.Range(0, lines).Select(line => $"object {number}, {line % 97}\n"));
    }

    // The addresses of the peers are part of the cluster's identity.
    private static NodePlace PlaceOf(int number) => new("127.0.0.1", $"127.181.12.{number}", []) { PeerPort = 2380 };

    private static async Task<CommandResult> SynodAsync(TestCluster cluster, params string[] words) =>
        await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), [.. words, "--endpoints", cluster.Nodes[0].ClientUrl]);

    private static async Task<string> WaitForThreeCopiesAsync(TestCluster cluster)
    {
        var status = "";
        await TestCluster.WaitAsync("all chunks have three copies", async () =>
        {
            status = (await SynodAsync(cluster, "status")).Everything;
            return status.Contains("can lose 2 disks now", StringComparison.Ordinal)
                && status.Split('\n').Count(line => line.EndsWith(" complete", StringComparison.Ordinal)) == Members;
        });
        return status;
    }

    private async Task RecordAsync(string archive)
    {
        await using var cluster = await StartVotersAsync(static _ => { });
        for (var number = Voters + 1; number <= Members; number++)
        {
            var learner = NewLearner(cluster, number);
            await TestCluster.WaitAsync($"{learner.Name} is added", async () =>
                (await SynodAsync(cluster, "member", "add", learner.Name, learner.PeerUrl, "--learner")).ExitCode == 0);
            Start(learner);
            await cluster.WaitUntilReadyAsync(learner);
        }
        await WaitForThreeCopiesAsync(cluster);
        await PutAsync(cluster.Nodes[0], "", "");
        for (var number = 0; number < EarlyObjects; number++)
        {
            await PutAsync(_learners[0], $"{number}", ContentOf(number == Replaced ? Objects + Replaced : number));
        }
        await WaitForThreeCopiesAsync(cluster);
        await _learners[1].KillAsync();
        foreach (var number in Enumerable.Range(EarlyObjects, Objects - EarlyObjects).Append(Replaced))
        {
            await PutAsync(cluster.Nodes[1], $"{number}", ContentOf(number));
        }
        using var deletion = await _stores.S3Async(cluster.Nodes[2], "DELETE", $"bucket/{Deleted}");
        deletion.EnsureSuccessStatusCode();
        await Task.WhenAll(cluster.Nodes.Append(_learners[0]).Select(static node => node.KillAsync()));
        Assert.All(cluster.Nodes.Concat(_learners), static node => Assert.InRange(node.Format, 8, 9));
        DirectoryArchive.Pack(cluster.TemporaryDirectory, archive);
        await StopLearnersAsync();
    }

    private Task<TestCluster> StartVotersAsync(Action<TestCluster> prepare) => TestCluster.StartAsync(
        output, [.. Enumerable.Range(1, Voters).Select(PlaceOf)],
        created => Task.Run(() => prepare(created)), [.. _stores.Flags, "--s3-copies", "3"]);

    private NodeUnderTest NewLearner(TestCluster cluster, int number)
    {
        var place = PlaceOf(number);
        var learner = new NodeUnderTest(
            cluster.Nodes[0].Executable, $"n{number}", cluster.TemporaryDirectory, TestPorts.Take(), place.PeerPort,
            cluster.InitialCluster, place);
        _learners.Add(learner);
        learner.SetMembers(cluster.Nodes.Concat(_learners));
        return learner;
    }

    private void Start(NodeUnderTest learner) =>
        learner.Start([.. _stores.FlagsOf(learner), "--initial-cluster-state", "existing", "--zone", "attic"]);

    private async Task StopLearnersAsync()
    {
        foreach (var learner in _learners)
        {
            await learner.DisposeAsync();
            output.WriteLine($"===== the log of {learner.Name}\n{learner.Log}");
        }
        _learners.Clear();
    }

    private async Task AssertObjectsAsync(NodeUnderTest node)
    {
        for (var number = 0; number < Objects; number++)
        {
            Assert.Equal(number == Deleted ? null : ContentOf(number), await GetAsync(node, $"{number}"));
        }
    }

    private async Task PutAsync(NodeUnderTest node, string key, string content)
    {
        using var answer = await _stores.S3Async(node, "PUT", $"bucket/{key}", content);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Returns null if the key does not exist.</summary>
    private async Task<string?> GetAsync(NodeUnderTest node, string key)
    {
        using var answer = await _stores.S3Async(node, "GET", $"bucket/{key}");
        if (answer.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return text;
    }
}
