using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Synod.EndToEnd.Tests.Disks;
using Xunit.Abstractions;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>
/// Three members of the release are upgraded one by one under load. The release is built from the history, which takes
/// a minute. So CI upgrades only servers of the last release, and <c>./test.sh --long releases</c> does the rest.
/// </summary>
public sealed class RollingUpgradeTests(ITestOutputHelper output)
{
    private const int WritesPerStep = 5;

    /// <summary>The release 0.1.0, which has no tree, no transactions of registers and no files of values.</summary>
    private const string First = "9eebabd3";

    /// <summary>The release 0.3.0. A running cluster is upgraded member by member only from the last release.</summary>
    private const string Last = "8ba793e7";

    private readonly ConcurrentQueue<(string Store, NodeUnderTest Node, string Name)> _acknowledged = new();
    private readonly List<Task> _writers = [];
    private volatile bool _isOver;

    public static TheoryData<string> OlderReleases => [First, "f150dd30"];

    public static TheoryData<string> Releases => [First, "f150dd30", Last];

    [Claim("13")]
    [Fact]
    public Task A_running_cluster_of_the_last_release_is_upgraded_member_by_member() => UpgradeUnderLoadAsync(Last);

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(OlderReleases))]
    public Task Every_store_takes_writes_in_every_mixture_and_loses_none(string commit) =>
        UpgradeUnderLoadAsync(commit);

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Releases))]
    public async Task Members_that_are_upgraded_with_empty_disks_and_without_flags_keep_every_store(string commit)
    {
        var old = Path.Combine(await BuildAsync(commit, "src/Synod.Server"), "synod");
        using var clients = new AllStores(hasTree: commit != First);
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

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(First)]
    public async Task A_request_that_the_release_cannot_store_is_refused_until_all_members_are_upgraded(string commit)
    {
        var old = Path.Combine(await BuildAsync(commit, "src/Synod.Server"), "synod");
        await using var cluster = await TestCluster.StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, 3)],
            created => Task.Run(() => created.Nodes.ToList().ForEach(node => node.Executable = old)));
        using var client = cluster.PatientClient(cluster.Nodes[0]);
        foreach (var node in cluster.Nodes)
        {
            await cluster.PutEventuallyAsync("announced", node.Name, node);
        }
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(0, await node.TerminateAsync());
            node.Executable = await SynodExecutable.PathAsync();
            node.Start(LargeRequestTests.Flags);
            await cluster.PutEventuallyAsync("announced", node.Name, node);
            await cluster.PutEventuallyAsync("applied", node.Name, cluster.Nodes[0]);
            var refusal = await Record.ExceptionAsync(
                () => client.PutAsync(LargeRequestTests.LargePut("large"), CancellationToken.None));
            Assert.Equal(
                node == cluster.Nodes[^1] ? null : true,
                refusal?.Message.Contains("upgrade all members first", StringComparison.Ordinal));
        }
    }

    /// <summary>An MSET that names a lock fails. Key by key, it has changed its other key by then.</summary>
    [Checklist("46")]
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(First)]
    public async Task MSET_runs_key_by_key_only_until_the_last_member_is_upgraded(string commit)
    {
        var old = Path.Combine(await BuildAsync(commit, "src/Synod.Server"), "synod");
        using var clients = new AllStores();
        await using var cluster = await TestCluster.StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, 3)],
            created => Task.Run(() => created.Nodes.ToList().ForEach(node => node.Executable = old)), clients.Flags);
        var (first, second, third) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await clients.WaitUntilServingAsync(cluster.Nodes);
        await clients.RedisAsync(first, "lock", "held", "me", "3600000");
        foreach (var node in cluster.Nodes)
        {
            await cluster.PutEventuallyAsync("announced", node.Name, node);
        }
        await UpgradeAsync(first);
        await UpgradeAsync(second);
        Assert.StartsWith("PARTIAL", await SetAsync(first), StringComparison.Ordinal);
        await third.TerminateAsync();
        Assert.StartsWith("PARTIAL", await SetAsync(second), StringComparison.Ordinal);

        // The first node misses the last upgrade, and much before it. It returns while the third is down.
        third.Start(clients.FlagsOf(third));
        await first.TerminateAsync();
        for (var i = 0; i < 40; i++)
        {
            await cluster.PutEventuallyAsync("missed", new string('x', 1 << 20), second);
        }
        await UpgradeAsync(third);
        await AssertAtomicAsync(third);
        await Task.WhenAll(second.TerminateAsync(), third.TerminateAsync());
        Array.ForEach([first, second], node => node.Start(clients.FlagsOf(node)));
        await Task.WhenAll(AssertAtomicAsync(first), AssertAtomicAsync(second));

        // An empty member and a new one can apply the announcements of the release again.
        await UpgradeAsync(third);
        await first.TerminateAsync();
        first.Wipe();
        first.Start([.. clients.FlagsOf(first), "--initial-cluster-state", "existing"]);
        await AssertAtomicAsync(first);
        var added = await cluster.NewNodeAsync("n4");
        await TestCluster.WaitAsync("n4 is added", async () => (await RunningCommand.RunAsync(
            added.Executable, ["member", "add", added.Name, added.PeerUrl, "--endpoints", third.ClientUrl]))
            .ExitCode == 0);
        await AssertAtomicAsync(third);
        added.Start([.. clients.FlagsOf(added), "--initial-cluster-state", "existing"]);
        await AssertAtomicAsync(added);

        // A restored cluster has no announcements at first.
        var backup = Path.Combine(cluster.TemporaryDirectory, "backup");
        await TestCluster.WaitAsync("a backup is taken", async () => (await RunningCommand.RunAsync(
            added.Executable, ["backup", backup, "--endpoints", third.ClientUrl])).ExitCode == 0);
        await cluster.ForgetAsync(added);
        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
        foreach (var node in cluster.Nodes)
        {
            node.Wipe();
            Assert.Equal(0, (await RunningCommand.RunAsync(node.Executable,
            [
                "restore", backup, "--name", node.Name, "--data-dir", node.DataDirectory,
                "--initial-cluster", cluster.InitialCluster,
            ])).ExitCode);
            node.Start(clients.FlagsOf(node));
        }
        await Task.WhenAll(cluster.Nodes.Select(AssertAtomicAsync));

        async Task UpgradeAsync(NodeUnderTest node)
        {
            if (node.IsRunning)
            {
                await node.TerminateAsync();
            }
            node.Executable = await SynodExecutable.PathAsync();
            node.Start(clients.FlagsOf(node));
            await cluster.PutEventuallyAsync("announced", node.Name, node);
        }

        async Task AssertAtomicAsync(NodeUnderTest node) =>
            Assert.DoesNotContain("PARTIAL", await SetAsync(node, times: 100), StringComparison.Ordinal);

        async Task<string> SetAsync(NodeUnderTest node, int times = 1)
        {
            var answer = "";
            await TestCluster.WaitAsync($"{node.Name} runs MSET", async () => Regex.IsMatch(
                answer = await clients.RedisAsync(node, "-r", $"{times}", "mset", "free", "x", "held", "x"),
                "are locks|is a lock"));
            return answer;
        }
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(First)]
    public async Task Members_with_and_without_files_of_values_refill_each_other(string commit)
    {
        var old = Path.Combine(await BuildAsync(commit, "src/Synod.Server"), "synod");
        await using var cluster = await TestCluster.StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, 3)],
            created => Task.Run(() => created.Nodes.ToList().ForEach(node => node.Executable = old)),
            FiledValues.Flags);
        var (wiped, migrated, last) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await FiledValues.WriteAsync(cluster, wiped);
        await WriteUntilTrimmedAsync(wiped, migrated, last);

        await ReplaceAsync(wiped, await SynodExecutable.PathAsync(), wipes: true);
        await ReplaceAsync(migrated, await SynodExecutable.PathAsync(), wipes: false);
        await WriteUntilTrimmedAsync(wiped, migrated);
        await ReplaceAsync(last, old, wipes: true);
        Assert.Empty(FiledValues.FilesOf(last));
        await MemberSums.WaitUntilEqualAsync(cluster);

        await migrated.TerminateAsync();
        var files = new NodeFiles(migrated).Summary();
        migrated.Executable = old;
        migrated.Start();
        Assert.NotEqual(0, await migrated.ExitAsync());
        Assert.True(migrated.HasLine("has a format that this version of Synod does not know"));
        Assert.Equal(files, new NodeFiles(migrated).Summary());

        // A large snapshot waits for twice its size in decrees.
        async Task WriteUntilTrimmedAsync(params NodeUnderTest[] nodes)
        {
            var said = nodes.Select(node => node.Log.Length).ToArray();
            while (nodes.Zip(said).Any(node => Regex.Count(node.First.Log[node.Second..], "journal trimmed up to") < 1))
            {
                await FiledValues.WriteAsync(cluster, nodes[0]);
            }
        }

        async Task ReplaceAsync(NodeUnderTest node, string executable, bool wipes)
        {
            await node.TerminateAsync();
            if (wipes)
            {
                node.Wipe();
            }

            node.Executable = executable;
            node.Start([.. FiledValues.Flags, "--initial-cluster-state", "existing"]);
            await cluster.WaitUntilVotingAsync(node);
            await FiledValues.AssertReadAsync(cluster, node);
        }
    }

    /// <summary>A member of the sample adds to its counter until it is told to stop, and is ready after its first command.</summary>
    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Releases))]
    public async Task A_state_machine_takes_commands_in_every_mixture_and_has_one_state(string commit)
    {
        const string Sample = "Synod.Samples.StateMachine";
        var old = await BuildAsync(commit, $"samples/{Sample}");
        var present = Path.Combine(SynodExecutable.Root, "samples", Sample, "bin/Release/net10.0");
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

    private static async Task<string?> AskAsync(Process member, string? line = null)
    {
        await member.StandardInput.WriteAsync(line is null ? "" : line + "\n");
        return await member.StandardOutput.ReadLineAsync().WaitAsync(TestCluster.Patience);
    }

    /// <summary>Builds a project of a commit, once. Returns the directory of the result.</summary>
    private static async Task<string> BuildAsync(string commit, string project)
    {
        var result = Path.Combine(SynodExecutable.Root, "artifacts", $"version-{commit}", Path.GetFileName(project));
        var line = $"""
            set -euo pipefail; source=$(mktemp -d); trap 'rm -rf "$source"' EXIT
            git -C "$1" archive {commit} | tar x -C "$source"
            dotnet build "$source/{project}" -c Release -v q -p:RunAnalyzers=false -p:SkipBrowserExplorer=true -o "$2.new"
            mv "$2.new" "$2"
            """;
        if (!Directory.Exists(result))
        {
            using var build = Process.Start("bash", ["-c", line, "build", SynodExecutable.Root, result]);
            await build.WaitForExitAsync();
            Assert.Equal(0, build.ExitCode);
        }
        return result;
    }

    private async Task UpgradeUnderLoadAsync(string commit)
    {
        var old = Path.Combine(await BuildAsync(commit, "src/Synod.Server"), "synod");
        using var clients = new AllStores(hasTree: commit != First);
        await using var cluster = await TestCluster.StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, 3)],
            created => Task.Run(() => created.Nodes.ToList().ForEach(node => node.Executable = old)), clients.Flags);
        await clients.WaitUntilServingAsync(cluster.Nodes);
        (await clients.S3Async(cluster.Nodes[0], "PUT", "bucket")).EnsureSuccessStatusCode();
        var stores = Store.AllOf(clients);
        _writers.AddRange(stores.SelectMany(_ => cluster.Nodes, WriteAsync));
        try
        {
            foreach (var node in cluster.Nodes)
            {
                await WaitForWritesAsync(stores, cluster.Nodes);
                Assert.Equal(0, await node.TerminateAsync());
                await WaitForWritesAsync(stores, cluster.Nodes.Except([node]));
                node.Executable = await SynodExecutable.PathAsync();
                node.Start(clients.FlagsOf(node));
            }
            await WaitForWritesAsync(stores, cluster.Nodes);

            // The others refill a member with what both versions have stored.
            await cluster.Nodes[0].KillAsync();
            cluster.Nodes[0].Wipe();
            cluster.Nodes[0].Start(clients.FlagsOf(cluster.Nodes[0]));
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
    }

    private async Task WriteAsync(Store store, NodeUnderTest node)
    {
        for (var number = 0; !_isOver; number++)
        {
            var name = $"{node.Name}-{number}";
            try
            {
                if (node.IsRunning && await store.Write(node, name))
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

    private async Task WaitForWritesAsync(Store[] stores, IEnumerable<NodeUnderTest> nodes)
    {
        var before = _acknowledged.Count;
        foreach (var store in stores)
        {
            foreach (var node in nodes)
            {
                await TestCluster.WaitAsync($"the store {store.Name} takes writes through {node.Name}", async () =>
                {
                    await Task.WhenAll(_writers.Where(static writer => writer.IsFaulted));
                    return _acknowledged.Skip(before)
                        .Count(write => write.Store == store.Name && write.Node == node) >= WritesPerStep;
                });
            }
        }
    }
}
