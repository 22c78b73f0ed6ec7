using System.Net;
using System.Text.Json;
using Synod.EndToEnd.Tests.Releases;

namespace Synod.EndToEnd.Tests;

/// <summary>An operator makes mistakes and trusts <c>/readyz</c>. All stores of a node must share its fate.</summary>
public sealed class OneNodeTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string[] Existing = ["--initial-cluster-state", "existing"];

    private readonly AllStores _stores = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose()
    {
        _stores.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task Members_that_lose_their_disks_and_flags_one_after_the_other_keep_every_store()
    {
        await using var cluster = await StartWithContentAsync(3);
        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
            node.Wipe();
            node.Start();
            await ReadyAsync(node);
        }
        var status = await SynodAsync("status", "--endpoints", cluster.Endpoints);
        Assert.Matches("n3 .* ready", status.Output);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await RecoverAsync(cluster.Nodes[2]);
        await AssertContentAsync(cluster.Nodes[2], "first");
    }

    [Fact]
    public async Task A_member_that_was_down_has_all_writes_when_it_is_ready()
    {
        await using var cluster = await StartWithContentAsync(3);
        var late = cluster.Nodes[2];
        await late.KillAsync();
        await WriteAsync(cluster.Nodes[0], "second");
        Assert.Contains(
            "cannot take the failure", (await SynodAsync("status", "--endpoints", cluster.Endpoints)).Everything);
        late.Start(_stores.FlagsOf(late));
        await ReadyAsync(late);
        await TestCluster.WaitAsync("one failure can be taken", async () =>
            (await SynodAsync("status", "--endpoints", cluster.Endpoints)).Everything.Contains("can take 1 failure"));
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await RecoverAsync(late);
        await AssertContentAsync(late, "second");
    }

    [Fact]
    public async Task The_flag_of_one_member_gives_a_running_cluster_its_stores()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var (first, second) = (cluster.Nodes[0], cluster.Nodes[1]);
        await first.TerminateAsync();
        first.Start(_stores.FlagsOf(first));
        await ReadyAsync(first);
        await WriteAsync(first, "first");
        await second.TerminateAsync();
        second.Start(_stores.FlagsOf(second));
        await ReadyAsync(second);
        await first.KillAsync();
        await AssertContentAsync(second, "first");
    }

    [Fact]
    public async Task A_database_that_is_added_while_a_member_is_down_leaves_the_others_ready_and_begins_later()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var (first, second, down) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await down.KillAsync();
        await first.TerminateAsync();
        first.Start(_stores.FlagsOf(first));
        await second.WaitForLineAsync("the store s3");
        await ReadyAsync(second);
        using var state = JsonDocument.Parse(await _http.GetStringAsync(new Uri(second.Endpoint, "/state")));
        Assert.DoesNotContain("objects-1", state.RootElement.GetProperty("stores").GetRawText());

        down.Start();
        await Task.WhenAll(cluster.Nodes.Select(ReadyAsync));
        await WriteAsync(first, "first");
        await AssertContentAsync(first, "first");
    }

    [Fact]
    public async Task Founders_that_have_founded_a_second_cluster_stop_and_are_refilled_in_every_store()
    {
        await using var cluster = await StartWithContentAsync(2);
        var founders = cluster.Nodes;
        foreach (var name in new[] { "n3", "n4", "n5" })
        {
            var added = await cluster.NewNodeAsync(name);
            await TestCluster.WaitAsync($"{name} is added", async () =>
                (await SynodAsync("member", "add", name, added.PeerUrl, "--endpoints", founders[0].ClientUrl))
                    .ExitCode == 0);
            added.Start(Existing);
            await ReadyAsync(added);
        }
        var others = cluster.Nodes.Except(founders).ToList();
        others.ForEach(node => node.Pause()); // Otherwise they would call the founders in time.
        await Task.WhenAll(founders.Select(node => node.KillAsync()));
        foreach (var founder in founders)
        {
            founder.Wipe();
            founder.Start(_stores.FlagsOf(founder));
        }
        await Task.WhenAll(founders.Select(ReadyAsync));
        await WriteAsync(founders[0], "of the second cluster");

        others.ForEach(node => node.Continue());

        Assert.All(await Task.WhenAll(founders.Select(node => node.ExitAsync())), code => Assert.Equal(1, code));
        foreach (var founder in founders)
        {
            founder.Start(_stores.FlagsOf(founder));
        }
        await Task.WhenAll(founders.Select(ReadyAsync));
        await AssertContentAsync(founders[0], "first");
    }

    [Fact]
    public Task An_old_copy_of_a_stopped_member_is_refilled() =>
        A_member_that_returns_from_an_old_copy_is_refilled_before_it_votes(isCopiedWhileRunning: false);

    [Theory]
    [InlineData(true)]
    public async Task A_member_that_returns_from_an_old_copy_is_refilled_before_it_votes(bool isCopiedWhileRunning)
    {
        await using var cluster = await StartWithContentAsync(3);
        var node = cluster.Nodes[0];
        var copy = await CopyAsync(node, isCopiedWhileRunning);
        await WriteAsync(node, "second");
        Assert.Matches("^[0-9]+$", await _stores.RedisAsync(node, "lock", "report", "first holder", "600000"));
        await node.KillAsync();
        PutBack(copy, node);

        node.Start(_stores.FlagsOf(node));
        await ReadyAsync(node);

        Assert.Equal("", await _stores.RedisAsync(node, "lock", "report", "second holder", "600000"));
        Assert.True(node.HasLine("went back in time", "store keys "));
        Assert.True(node.HasLine("moved the old files", "objects-1"));
        await Task.WhenAll(cluster.Nodes.Select(member => member.KillAsync()));
        await RecoverAsync(node);
        await AssertContentAsync(node, "second");
    }

    [Fact]
    public async Task An_old_copy_of_one_database_is_refilled()
    {
        await using var cluster = await StartWithContentAsync(3);
        var node = cluster.Nodes[0];
        var copy = await CopyAsync(node, isRunning: true);
        await WriteAsync(node, "second");
        await node.TerminateAsync();
        var database = Path.Combine(node.DataDirectory, "groups", "objects-1");
        Directory.Delete(database, recursive: true);
        Directory.Move(Path.Combine(copy, "groups", "objects-1"), database);

        node.Start(_stores.FlagsOf(node));
        await ReadyAsync(node);

        Assert.True(node.HasLine("went back in time", "store objects-1 "));
        await AssertContentAsync(node, "second");
    }

    [Fact]
    public async Task An_old_copy_does_not_outvote_the_only_other_member_with_a_write()
    {
        await using var cluster = await StartWithContentAsync(3);
        var (old, witness, ignorant) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await ignorant.KillAsync();
        var copy = await CopyAsync(old, isRunning: true);
        Assert.Equal("OK", await _stores.RedisAsync(old, "set", "register", "second"));
        await old.KillAsync();
        PutBack(copy, old);
        File.Delete(Path.Combine(old.DataDirectory, "birth")); // As with a disk snapshot, the start sees no copy.
        await witness.TerminateAsync();

        old.Start(_stores.FlagsOf(old));
        await TestCluster.WaitAsync("the old copy runs alone", async () =>
            await _stores.RedisAsync(old, "ping") == "PONG");
        witness.Start(_stores.FlagsOf(witness));
        Assert.Equal(1, await old.ExitAsync());
        Assert.True(old.HasLine("went back in time", "Start the node again"));

        await witness.KillAsync(); // The old copy must remember the verdict.
        ignorant.Start(_stores.FlagsOf(ignorant));
        old.Start(_stores.FlagsOf(old));
        await old.WaitForLineAsync("asking the other members to refill it", "went back in time");
        witness.Start(_stores.FlagsOf(witness));
        await ReadyAsync(old);
        Assert.Equal("second", await _stores.RedisAsync(old, "get", "register"));
    }

    [Fact]
    public async Task Crashes_do_not_count_as_an_old_copy()
    {
        await using var cluster = await StartWithContentAsync(3);
        foreach (var node in cluster.Nodes)
        {
            var writes = _stores.RedisAsync(node, "-r", "1000000", "incr", "counter");
            await WriteAsync(node, "second");
            await node.KillAsync();
            await writes;
            node.Start(_stores.FlagsOf(node));
            await ReadyAsync(node);
        }
        Assert.DoesNotContain(cluster.Nodes, node => node.HasLine("went back in time"));
    }

    [Fact]
    public async Task Journals_that_are_damaged_on_running_members_are_repaired_before_all_restart()
    {
        (string Store, string Directory)[] journals =
            [("keys", ""), ("registers", "registers"), ("s3", "s3-registers"), ("objects-1", "groups/objects-1")];
        await using var cluster = await StartWithContentAsync(3);
        for (var i = 0; i < 10; i++) // The journal writes its last block again, which would undo the damage.
        {
            await WriteAsync(cluster.Nodes[0], $"write {i}");
        }
        var damaged = cluster.Nodes.Take(2).ToList();
        foreach (var (node, journal) in damaged.SelectMany(node => journals.Select(journal => (node, journal))))
        {
            var segment = Directory.GetFiles(Path.Combine(node.DataDirectory, journal.Directory), "journal-0*").Min();
            var overwrite = await RunningCommand.RunAsync(
                "dd", ["if=/dev/urandom", $"of={segment}", "bs=512", "seek=1", "count=2", "conv=notrunc"]);
            Assert.Equal(0, overwrite.ExitCode);
        }

        foreach (var node in damaged)
        {
            await Task.WhenAll(journals.Select(journal => node.WaitForLineAsync($"store {journal.Store} is repaired")));
            Assert.Equal(journals.Length, await cluster.MetricAsync(node, "synod_damaged_files_total"));
            Assert.Equal(0, await cluster.MetricAsync(node, "synod_journals_damaged"));
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        damaged.ForEach(node => node.Start(_stores.FlagsOf(node)));
        await Task.WhenAll(damaged.Select(ReadyAsync));
        await AssertContentAsync(damaged[0], "write 9");
        Assert.False(cluster.Nodes[2].HasLine("is damaged"));
    }

    [Fact]
    public async Task Identity_files_that_are_damaged_on_running_members_are_repaired_before_all_restart()
    {
        await using var cluster = await StartWithContentAsync(3);
        await WriteAsync(cluster.Nodes[0], "last");
        var damaged = cluster.Nodes.Take(2).ToList();
        string[] files = ["identity", "identity-copy", "groups/objects-1/identity", "groups/objects-1/identity-copy"];
        var paths = damaged.SelectMany(node => files.Select(file => (node, Path.Combine(node.DataDirectory, file))));
        foreach (var (_, path) in paths)
        {
            await File.WriteAllTextAsync(path, "rot");
        }

        foreach (var (node, path) in paths)
        {
            await node.WaitForLineAsync($"has written it again. Check the disk: {path}:");
        }
        Assert.Equal(files.Length, await cluster.MetricAsync(damaged[0], "synod_damaged_files_total"));

        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        damaged.ForEach(node => node.Start(_stores.FlagsOf(node)));
        await Task.WhenAll(damaged.Select(ReadyAsync));
        await AssertContentAsync(damaged[0], "last");
        Assert.False(cluster.Nodes[2].HasLine("an identity file"));
    }

    private static void PutBack(string copy, NodeUnderTest node)
    {
        node.Wipe();
        Directory.Move(copy, node.DataDirectory);
    }

    /// <summary>The files of a paused process are like a snapshot of its disk. The node is ready afterwards.</summary>
    private async Task<string> CopyAsync(NodeUnderTest node, bool isRunning)
    {
        var copy = $"{node.DataDirectory}-copy";
        if (isRunning)
        {
            node.Pause();
        }
        else
        {
            await node.TerminateAsync();
        }
        Assert.Equal(0, (await RunningCommand.RunAsync("cp", ["-a", node.DataDirectory, copy])).ExitCode);
        if (isRunning)
        {
            node.Continue();
        }
        else
        {
            node.Start(_stores.FlagsOf(node));
        }
        await ReadyAsync(node);
        return copy;
    }

    private static async Task<CommandResult> SynodAsync(params string[] arguments) =>
        await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), arguments);

    private async Task<TestCluster> StartWithContentAsync(int members)
    {
        var cluster = await TestCluster.StartAsync(output, members, _stores.Flags);
        try
        {
            await Task.WhenAll(cluster.Nodes.Select(ReadyAsync));
            await WriteAsync(cluster.Nodes[0], "first");
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private Task ReadyAsync(NodeUnderTest node) => TestCluster.WaitAsync($"{node.Name} is ready", async () =>
    {
        Assert.True(node.IsRunning, $"{node.Name} has ended");
        try
        {
            using var answer = await _http.GetAsync(new Uri(node.Endpoint, "/readyz"));
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false; // It does not listen yet.
        }
    });

    /// <summary>Afterwards the node answers from its own copies alone.</summary>
    private async Task RecoverAsync(NodeUnderTest node)
    {
        var recovery = await SynodAsync(
            "recover", "--from-node", node.DataDirectory, "--peer-url", node.PeerUrl, "--yes");
        Assert.True(recovery.ExitCode == 0, recovery.Everything);
        node.Start(_stores.FlagsOf(node));
        await ReadyAsync(node);
    }

    /// <summary>The object is long enough to have a chunk.</summary>
    private static string ObjectOf(string text) => string.Concat(Enumerable.Repeat(text, 20_000));

    private async Task WriteAsync(NodeUnderTest node, string text)
    {
        await TestCluster.WaitAsync("the key is written", async () =>
            (await SynodAsync("put", "key", text, "--endpoints", node.ClientUrl)).ExitCode == 0);
        Assert.Equal("OK", await _stores.RedisAsync(node, "set", "register", text));
        await _stores.S3Async(node, "PUT", "bucket");
        Assert.True((await _stores.S3Async(node, "PUT", "bucket/object", ObjectOf(text))).IsSuccessStatusCode);
        await using var database = _stores.Zodb(node, TestCluster.Patience);
        await database.WriteAsync(notes =>
        {
            notes.Lines = [text];
            return Task.FromResult(true);
        });
    }

    private async Task AssertContentAsync(NodeUnderTest node, string text)
    {
        await TestCluster.WaitAsync("the key is read", async () =>
            (await SynodAsync("get", "key", "--endpoints", node.ClientUrl)).Output.Contains(text));
        Assert.Equal(text, await _stores.RedisAsync(node, "get", "register"));
        Assert.Equal(
            ObjectOf(text), await (await _stores.S3Async(node, "GET", "bucket/object")).Content.ReadAsStringAsync());
        await using var database = _stores.Zodb(node, TestCluster.Patience);
        Assert.Equal(text, await database.ReadAsync(notes => Task.FromResult(notes.Lines.Single())));
    }
}
