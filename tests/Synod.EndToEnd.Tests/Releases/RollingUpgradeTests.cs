using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>
/// Three members of the release are upgraded one by one under load. The release is built from the history, which takes
/// a minute. So CI runs only the first test, and <c>./test.sh --long releases</c> does the rest.
/// </summary>
public sealed class RollingUpgradeTests(ITestOutputHelper output)
{
    /// <summary>
    /// Each writer pauses after so many writes, until the next step begins. Otherwise the quick writers would slow the
    /// others down, and the final check would take minutes. The first write can be from the step before.
    /// </summary>
    private const int WritesPerStep = 2;

    /// <summary>The release 0.5.0. A running cluster is upgraded member by member only from the last release.</summary>
    private const string Last = "748f7e96";

    /// <summary>Tests of several classes can ask for it at the same time.</summary>
    private static readonly Lazy<Task<string>> s_lastServer = new(static () => BuildAsync(Last, "src/Synod.Server"));

    private readonly ConcurrentQueue<(string Store, NodeUnderTest Node, string Name)> _acknowledged = new();
    private readonly List<Task> _writers = [];
    private volatile bool _isOver;
    private volatile int _writesBeforeStep;

    [Claim("13")]
    [Fact]
    public Task A_running_cluster_of_the_last_release_is_upgraded_member_by_member_and_goes_back() =>
        UpgradeUnderLoadAsync();

    [Fact]
    [Trait("Category", "Long")]
    public async Task Members_that_are_upgraded_with_empty_disks_and_without_flags_keep_every_store()
    {
        var old = await LastExecutableAsync();
        using var clients = new AllStores(hasTree: true);
        await using var cluster = await TestCluster.StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, 3)],
            created => Task.Run(() => created.Nodes.ToList().ForEach(node => node.Executable = old)), clients.Flags);
        await clients.WaitUntilServingAsync(cluster.Nodes);
        (await clients.S3Async(cluster.Nodes[0], "PUT", "bucket")).EnsureSuccessStatusCode();
        var (stores, last) = (Store.AllOf(clients), cluster.Nodes[^1]);
        Assert.DoesNotContain(false, await Task.WhenAll(stores.Select(store => store.Write(last, "old"))));
        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
            node.Wipe();
            node.Executable = await SynodExecutable.PathAsync();
            node.Start(node == last ? clients.FlagsOf(node) : []);
            await TestCluster.WaitAsync($"{node.Name} is ready", async () => Regex.IsMatch(
                (await RunningCommand.RunAsync(node.Executable, ["status", "--endpoints", node.ClientUrl])).Output,
                $" {node.Name} .* ready"));
        }
        Assert.DoesNotContain(false, await Task.WhenAll(stores.Select(store => store.Has(last, "old"))));
    }

    /// <summary>The commits are those of 0.1.0 to 0.4.0. Member 2 takes both sides of a handshake.</summary>
    [Checklist("46")]
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("9eebabd3")]
    [InlineData("f150dd30")]
    [InlineData("8ba793e7")]
    [InlineData("132548d3")]
    public async Task A_member_that_skips_a_release_gets_no_link_until_all_have_this_version(string commit)
    {
        const string Way = "upgrade release by release, with all members on 0.5.0 first";
        var old = Path.Combine(await BuildAsync(commit, "src/Synod.Server"), "synod");
        using var clients = new AllStores();
        await using var cluster = await TestCluster.StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, 3)],
            created => Task.Run(() => created.Nodes.ToList().ForEach(node => node.Executable = old)), clients.Flags);
        await clients.WaitUntilServingAsync(cluster.Nodes);
        var early = cluster.Nodes[1];

        Assert.Equal(0, await early.TerminateAsync());
        early.Executable = await SynodExecutable.PathAsync();
        early.Start(clients.FlagsOf(early));
        await Task.WhenAll(cluster.Nodes.Select(static node => node.WaitForLineAsync(Way)));
        await cluster.PutEventuallyAsync("meanwhile", "written", cluster.Nodes[0]);
        Assert.False(await cluster.IsServingAsync(early));

        Assert.Equal(8, early.Format);
        foreach (var node in cluster.Nodes.Except([early]))
        {
            Assert.Equal(0, await node.TerminateAsync());
            node.Executable = early.Executable;
            node.Start(clients.FlagsOf(node));
        }
        await clients.WaitUntilServingAsync(cluster.Nodes);
        await cluster.PutEventuallyAsync("after", "written", early);
        Assert.Equal("written", await cluster.LocalValueAsync(early, "meanwhile"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_third_release_stops_until_the_oldest_member_is_upgraded()
    {
        var oldest = Path.Combine(await BuildAsync("132548d3", "src/Synod.Server"), "synod");
        var last = await LastExecutableAsync();
        await using var cluster = await TestCluster.StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, 3)],
            created => Task.Run(() => created.Nodes.ToList().ForEach(node => node.Executable = oldest)), []);
        var (forgotten, early) = (cluster.Nodes[0], cluster.Nodes[2]);
        await cluster.PutEventuallyAsync("before", "written", forgotten);
        await RestartAsync(cluster.Nodes[1], last);
        await cluster.WaitUntilReadyAsync(cluster.Nodes[1]);

        await RestartAsync(early, await SynodExecutable.PathAsync());

        Assert.NotEqual(0, await early.ExitAsync());
        Assert.True(early.HasLine("three releases cannot run together", $"Upgrade {forgotten.Name}"), early.Log);
        await cluster.PutEventuallyAsync("meanwhile", "written", forgotten);
        await RestartAsync(forgotten, last);
        await cluster.PutEventuallyAsync("upgraded", "written", forgotten);

        // Its own journal still has the old announcement, and no link corrects that.
        await forgotten.KillAsync();
        early.Start();
        await cluster.PutEventuallyAsync("after", "written", early);
        await cluster.WaitUntilReadyAsync(early);
        Assert.Equal("written", await cluster.LocalValueAsync(early, "meanwhile"));

        static async Task RestartAsync(NodeUnderTest node, string executable)
        {
            Assert.Equal(0, await node.TerminateAsync());
            node.Executable = executable;
            node.Start();
        }
    }

    /// <summary>A member of the sample adds to its counter until it is told to stop, and is ready after its first command.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_state_machine_takes_commands_in_every_mixture_and_has_one_state()
    {
        const string Sample = "Synod.Samples.StateMachine";
        var old = await BuildAsync(Last, $"samples/{Sample}");
        var present = Path.Combine(SynodExecutable.Root, "samples", Sample, "bin/Release/net11.0");
        var (directory, port) = (Directory.CreateTempSubdirectory("synod-test-"), TestPorts.Take(40));
        var members = Enumerable.Range(1, 3).Select(number => Start(old, number)).ToArray();
        try
        {
            await Task.WhenAll(members.Select(async member => Assert.Equal("ready", await AskAsync(member))));
            for (var i = 0; i < members.Length; i++)
            {
                var before = long.Parse((await AskAsync(members[i], "total"))!, null);
                members[i].Kill();
                await members[i].WaitForExitAsync();
                members[i] = Start(present, i + 1);
                Assert.Equal("ready", await AskAsync(members[i]));
                Assert.InRange(long.Parse((await AskAsync(members[i], "total"))!, null), before + 1, long.MaxValue);
            }
            await Task.WhenAll(members.Select(async member => Assert.Equal("stopped", await AskAsync(member, "stop"))));
            Assert.Single((await Task.WhenAll(members.Select(member => AskAsync(member, "total")))).Distinct());
        }
        finally
        {
            Array.ForEach(members, member => member.Kill());
            await Task.WhenAll(members.Select(member => member.WaitForExitAsync()));
            directory.Delete(recursive: true);
        }

        Process Start(string build, int number) => Process.Start(new ProcessStartInfo(
            Path.Combine(build, Sample), ["member", $"{number}", Path.Combine(directory.FullName, $"n{number}"), $"{port}"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
    }

    internal static async Task<string> LastExecutableAsync() => Path.Combine(await s_lastServer.Value, "synod");

    private static async Task<string> SynodAsync(string executable, NodeUnderTest node, params string[] words) =>
        (await RunningCommand.RunAsync(executable, [.. words, "--endpoints", node.ClientUrl, "--timeout", "60"]))
        .Everything;

    private static async Task<string?> AskAsync(Process member, string? line = null)
    {
        await member.StandardInput.WriteAsync(line is null ? "" : line + "\n");
        return await member.StandardOutput.ReadLineAsync().WaitAsync(TestCluster.Patience);
    }

    /// <summary>Builds a project of a commit, once. Returns the directory of the result.</summary>
    private static async Task<string> BuildAsync(string commit, string project)
    {
        var build = await Process.RunAndCaptureTextAsync(
            Path.Combine(SynodExecutable.Root, "eng/test/build-release.sh"), [commit, project]);
        Assert.True(build.ExitStatus.ExitCode == 0, build.StandardError);
        return build.StandardOutput.Trim();
    }

    private async Task UpgradeUnderLoadAsync()
    {
        var old = await LastExecutableAsync();
        using var clients = new AllStores(hasTree: true);
        await using var cluster = await TestCluster.StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, 3)],
            created => Task.Run(() => created.Nodes.ToList().ForEach(node => node.Executable = old)), clients.Flags);
        await clients.WaitUntilServingAsync(cluster.Nodes);
        (await clients.S3Async(cluster.Nodes[0], "PUT", "bucket")).EnsureSuccessStatusCode();
        Store[] stores = [.. Store.AllOf(clients), Store.PatchesOf(clients)];
        _writers.AddRange(stores.SelectMany(_ => cluster.Nodes, WriteAsync));
        try
        {
            var (present, first, last) = (await SynodExecutable.PathAsync(), cluster.Nodes[0], cluster.Nodes[^1]);
            await SynodAsync(old, first, "user", "add", "zoo", "--prefix", "zoo");

            // While the last member runs the release, each of the others can go back.
            await ReplaceAsync(present, cluster.Nodes.SkipLast(1));
            await first.WaitForLineAsync("the user zoo loses ZooKeeper's tree");
            Assert.Contains("synod user add zoo --zookeeper", await SynodAsync(present, first, "check"));
            await SynodAsync(present, first, "user", "add", "kept", "--zookeeper");
            foreach (var node in new[] { first, last })
            {
                Assert.Contains(
                    "all members", await SynodAsync(present, node, "user", "add", "kept", "--zookeeper", "/shop"));
            }
            await ReplaceAsync(old, cluster.Nodes.SkipLast(1));
            Assert.Equal([8, 8, 7], cluster.Nodes.Select(static node => node.Format));

            await ReplaceAsync(present, cluster.Nodes);
            await Task.WhenAll(cluster.Nodes.Select(static node => node.WaitForLastFormatAsync()));
            Assert.Contains(
                "readwrite key zookeeper, readwrite subtree /shop",
                await SynodAsync(present, last, "user", "add", "kept", "--zookeeper", "/shop"));
            await AssertReleaseIsRefusedAsync(first);

            // The others refill a member with what both versions have stored.
            first.Executable = present;
            first.Wipe();
            first.Start(clients.FlagsOf(first));
            await cluster.WaitUntilVotingAsync(first);
            await first.WaitForLastFormatAsync();
            await WaitForWritesAsync(stores, cluster.Nodes);
        }
        finally
        {
            _isOver = true;
        }
        await Task.WhenAll(_writers);
        foreach (var (index, (store, _, name)) in _acknowledged.Index())
        {
            var node = cluster.Nodes[index % cluster.Nodes.Count];
            Assert.True(
                await stores.Single(s => s.Name == store).Has(node, name), $"{node.Name} lacks {name} in {store}");
        }
        output.WriteLine(string.Join(", ", _acknowledged.CountBy(write => write.Store)));

        async Task AssertReleaseIsRefusedAsync(NodeUnderTest node)
        {
            Assert.Equal(0, await node.TerminateAsync());
            var identity = await File.ReadAllTextAsync(Path.Combine(node.DataDirectory, "identity"));
            node.Executable = old;
            node.Start(clients.FlagsOf(node));
            Assert.NotEqual(0, await node.ExitAsync());
            Assert.Equal(identity, await File.ReadAllTextAsync(Path.Combine(node.DataDirectory, "identity")));

            node.Wipe();
            node.Start(clients.FlagsOf(node));
            await node.WaitForLineAsync("has finished its upgrade and cannot go back");
            await node.KillAsync();
        }

        async Task ReplaceAsync(string executable, IEnumerable<NodeUnderTest> nodes)
        {
            foreach (var node in nodes)
            {
                await WaitForWritesAsync(stores, cluster.Nodes);
                await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
                BeginStep(); // The member stops under load.
                Assert.Equal(0, await node.TerminateAsync());
                await WaitForWritesAsync(stores, cluster.Nodes.Except([node]));
                node.Executable = executable;
                node.Start(clients.FlagsOf(node));
            }
            await WaitForWritesAsync(stores, cluster.Nodes);
        }
    }

    private async Task WriteAsync(Store store, NodeUnderTest node)
    {
        for (var number = 0; !_isOver; number++)
        {
            var name = $"{node.Name}-{number}";
            try
            {
                if (node.IsRunning && !HasFinishedStep(store, node) && await store.Write(node, name))
                {
                    _acknowledged.Enqueue((store.Name, node, name));
                }
            }
            catch (Exception e) when (e is HttpRequestException or Objects.Client.ObjectStoreException)
            {
                output.WriteLine($"{name} in {store.Name} is not acknowledged: {e.Message}");
            }
            await Task.Delay(200);
        }
    }

    private void BeginStep() => _writesBeforeStep = _acknowledged.Count;

    private bool HasFinishedStep(Store store, NodeUnderTest node) => _acknowledged.Skip(_writesBeforeStep)
        .Count(write => write.Store == store.Name && write.Node == node) >= WritesPerStep;

    private async Task WaitForWritesAsync(Store[] stores, IEnumerable<NodeUnderTest> nodes)
    {
        BeginStep();
        foreach (var store in stores)
        {
            foreach (var node in nodes)
            {
                await TestCluster.WaitAsync($"the store {store.Name} takes writes through {node.Name}", async () =>
                {
                    await Task.WhenAll(_writers.Where(static writer => writer.IsFaulted));
                    return HasFinishedStep(store, node);
                });
            }
        }
    }
}
