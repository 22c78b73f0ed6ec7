using System.Diagnostics;
using Synod.EndToEnd.Tests.Releases;

namespace Synod.EndToEnd.Tests.Operators;

/// <summary>
/// An operator makes one mistake after the other while clients of all stores work, and waits only for <c>/readyz</c>.
/// Nothing acknowledged is lost, a lock has one holder, and tokens and revisions only grow.
/// </summary>
[Trait("Category", "Long")]
public sealed class CarelessOperatorTests(ITestOutputHelper output) : IDisposable
{
    private readonly AllStores _clients = new();
    private readonly HashSet<NodeUnderTest> _added = [];
    private TestCluster _cluster = null!;
    private Witnesses _witnesses = null!;
    private int _names = 3;

    public void Dispose() => _clients.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task No_sequence_of_mistakes_loses_a_write_or_repeats_a_number(int seed)
    {
        var random = new Random(seed);
        Func<NodeUnderTest, Task>[] always = [RestartAsync, WipeAsync, WipeWithoutFlagsAsync, PutBackOldCopyAsync];
        // A restore needs the same first settings on all members, so it comes before the members change.
        Func<NodeUnderTest, Task>[] first = [.. always, RestoreAsync], then = [.. always, ReplaceAsync, RecoverAsync];
        random.Shuffle(first);
        random.Shuffle(then);
        await using var cluster = _cluster = await TestCluster.StartAsync(output, 3, _clients.Flags);
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        (await _clients.S3Async(cluster.Nodes[0], "PUT", "bucket")).EnsureSuccessStatusCode();
        _witnesses = new Witnesses(cluster, _clients);
        try
        {
            foreach (var mistake in first.Concat(then))
            {
                var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
                output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {mistake.Method.Name} of {node.Name}");
                await mistake(node);
                await _witnesses.WaitForProgressAsync();
            }
        }
        finally
        {
            await _witnesses.StopAsync();
        }
        output.WriteLine($"{await _witnesses.AssertNothingIsLostAsync()} writes are there");
    }

    private static async Task<CommandResult> SynodAsync(params string[] arguments) =>
        await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), arguments);

    private static async Task SucceedAsync(Task<CommandResult> command) =>
        Assert.True((await command).ExitCode == 0, (await command).Everything);

    /// <summary>Founders keep their first settings. The others need a member that still exists in theirs.</summary>
    private Task StartAsync(NodeUnderTest node, bool hasFlags = true)
    {
        string[] state = [];
        if (_added.Contains(node))
        {
            node.SetMembers(_cluster.Nodes);
            state = ["--initial-cluster-state", "existing"];
        }
        node.Start([.. state, .. hasFlags ? _clients.FlagsOf(node) : []]);
        return _cluster.WaitUntilReadyAsync(node);
    }

    private async Task RestartAsync(NodeUnderTest node)
    {
        await node.KillAsync();
        await _witnesses.WaitForProgressAsync();
        await StartAsync(node);
    }

    private async Task WipeAsync(NodeUnderTest node)
    {
        await node.KillAsync();
        node.Wipe();
        await StartAsync(node);
    }

    private async Task WipeWithoutFlagsAsync(NodeUnderTest node)
    {
        await node.KillAsync();
        node.Wipe();
        await StartAsync(node, hasFlags: false);
        await WipeAsync(_cluster.Nodes.First(other => other != node));
        await RestartAsync(node);
    }

    private async Task PutBackOldCopyAsync(NodeUnderTest node)
    {
        var copy = node.DataDirectory + ".copy";
        await node.KillAsync();
        await SucceedAsync(RunningCommand.RunAsync("cp", "-a", node.DataDirectory, copy));
        await StartAsync(node);
        await _witnesses.WaitForProgressAsync();
        await node.KillAsync();
        node.Wipe();
        Directory.Move(copy, node.DataDirectory);
        await StartAsync(node);
    }

    private async Task RestoreAsync(NodeUnderTest source)
    {
        var (file, began) = (Path.Combine(_cluster.TemporaryDirectory, "all.backup"), Stopwatch.GetTimestamp());
        await SucceedAsync(SynodAsync("backup", file, "--endpoints", $"{source.ClientUrl},{_cluster.Endpoints}"));
        await _witnesses.WaitForProgressAsync();
        await Task.WhenAll(_cluster.Nodes.Select(node => node.KillAsync()));
        _witnesses.AcceptLossSince(began);
        foreach (var node in _cluster.Nodes)
        {
            node.Wipe();
            await SucceedAsync(SynodAsync(
                "restore", file, "--name", node.Name, "--data-dir", node.DataDirectory,
                "--initial-cluster", _cluster.InitialCluster));
        }
        await Task.WhenAll(_cluster.Nodes.Select(node => StartAsync(node)));
    }

    /// <summary>The removed member starts again with its disk, while clients still use it.</summary>
    private async Task ReplaceAsync(NodeUnderTest old)
    {
        await old.KillAsync();
        await ChangeMembersAsync("remove", old.Name);
        await AddAsync();
        old.Start(_clients.FlagsOf(old));
        await _witnesses.WaitForProgressAsync();
        await _cluster.ForgetAsync(old);
    }

    private async Task RecoverAsync(NodeUnderTest survivor)
    {
        await survivor.KillAsync();
        var began = Stopwatch.GetTimestamp();
        await StartAsync(survivor);
        await survivor.KillAsync();
        await _witnesses.WaitForProgressAsync();
        await Task.WhenAll(_cluster.Nodes.Except([survivor]).Select(node => node.KillAsync()));
        _witnesses.AcceptLossSince(began);
        foreach (var lost in _cluster.Nodes.Except([survivor]))
        {
            await _cluster.ForgetAsync(lost);
        }
        await SucceedAsync(
            SynodAsync("recover", "--from-node", survivor.DataDirectory, "--peer-url", survivor.PeerUrl, "--yes"));
        await StartAsync(survivor);
        await AddAsync();
        await AddAsync();
    }

    private async Task AddAsync()
    {
        var node = await _cluster.NewNodeAsync($"n{++_names}");
        _added.Add(node);
        await ChangeMembersAsync("add", node.Name, node.PeerUrl);
        await StartAsync(node);
    }

    private Task ChangeMembersAsync(params string[] change) => TestCluster.WaitAsync(
        string.Join(' ', change),
        async () => (await SynodAsync(["member", .. change, "--endpoints", _cluster.Endpoints])).ExitCode == 0);
}
