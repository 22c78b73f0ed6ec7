using Synod.EndToEnd.Tests.Disks;

namespace Synod.EndToEnd.Tests;

/// <summary>Members of real processes change. The nodes have registers and an object database, which must follow.</summary>
public sealed class MembershipTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string[] Existing = ["--initial-cluster-state", "existing"];

    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-test-").FullName;

    public void Dispose() => Directory.Delete(_sockets, recursive: true);

    [Checklist("37", "38", "39")]
    [Fact]
    public async Task All_members_are_replaced_one_by_one_under_load_and_no_write_is_lost()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, Apis(TestCluster.NodeName));
        var founders = cluster.Nodes;
        await RedisAsync(founders[0], "OK", "set", "kept", "x");
        NodeUnderTest[] successors =
            [await cluster.NewNodeAsync("n4"), await cluster.NewNodeAsync("n5"), await cluster.NewNodeAsync("n6")];
        var history = new History();
        using var clients = new RecordingClients(cluster, history);
        clients.Start(4);
        foreach (var (old, added) in founders.Zip(successors))
        {
            var replaced = MemberAsync(cluster, "replace", old.Name, added.Name, added.PeerUrl);
            added.Start([.. Existing, .. Apis(added.Name)]);
            await replaced;
            Assert.Equal(2, await old.ExitAsync());
            Assert.True(old.HasLine("removed from the cluster"), old.Log);
            Assert.False(old.HasLine(" FATAL "), old.Log);
            await cluster.ForgetAsync(old);
            await history.WaitForMoreAsync($"after {old.Name} has left");
        }
        await clients.StopAsync();
        await Task.WhenAll(successors.Select(node => node.KillAsync()));
        Array.ForEach(successors, node => node.Start(Apis(node.Name)));
        await cluster.WaitUntilServingAsync(successors);
        await CrashTests.JudgeOnEveryNodeAsync(cluster, history);
        await RedisAsync(successors[2], "x", "get", "kept");
    }

    [Claim("2", "3")]
    [Fact]
    public async Task Etcdctl_grows_a_cluster_of_one_and_a_wrong_address_costs_no_quorum()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1, Apis("n1"));
        var (first, second) = (cluster.Nodes[0], await cluster.NewNodeAsync("n2"));
        await RedisAsync(first, "OK", "set", "kept", "x");
        Assert.Contains("added", await EtcdctlAsync("add", "typo", "--peer-urls=http://127.0.0.1:1"));
        await cluster.PutEventuallyAsync("key", "x", first);
        await first.WaitForLineAsync("Cannot reach member 2"); // It has never told its name.
        await MemberAsync(cluster, "remove", "http://127.0.0.1:1");
        var added = await EtcdctlAsync("add", "n2", "--learner", $"--peer-urls={second.PeerUrl}");
        var id = added.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        Assert.Contains("already exists", await EtcdctlAsync("add", "n3", $"--peer-urls={second.PeerUrl}"));
        Assert.Contains("in sync with leader", await EtcdctlAsync("promote", id));
        second.Start([.. Existing, .. Apis("n2")]);
        await cluster.PutEventuallyAsync("through a learner", "x", second);
        Assert.Contains($"n2, {second.PeerUrl}, {second.ClientUrl}, true", await EtcdctlAsync("list"));
        await TestCluster.WaitAsync("n2 is promoted", async () => (await EtcdctlAsync("promote", id)).Contains("promoted"));
        var move = await SynodAsync(["member", "update", "n2", "http://127.0.0.1:1", "--endpoints", first.ClientUrl]);
        Assert.Contains("First add a third member", move.Everything);
        await MemberAsync(cluster, "remove", "n1");
        await first.ExitAsync();
        await RedisAsync(second, "x", "get", "kept");
        Assert.Contains("not enough started members", await EtcdctlAsync("remove", id));

        async Task<string> EtcdctlAsync(params string[] words) => (await RunningCommand.EtcdctlAsync(
            (first.IsRunning ? first : second).ClientUrl, ["member", .. words])).Everything;
    }

    [Fact]
    public async Task A_cluster_moves_from_TCP_to_ZeroMQ_member_by_member()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var history = new History();
        using var clients = new RecordingClients(cluster, history);
        clients.Start(2);
        foreach (var old in new[] { cluster.Nodes[1], cluster.Nodes[0], cluster.Nodes[2] })
        {
            await old.TerminateAsync();
            await cluster.ForgetAsync(old);
            var moved = await cluster.NewNodeAsync(old.Name, "zmq+tcp", old.ClientPort);
            await MemberAsync(cluster, "update", old.Name, moved.PeerUrl);
            moved.Start(Existing);
            await cluster.WaitUntilVotingAsync(moved);
            await history.WaitForMoreAsync($"after {old.Name} has moved");
            Assert.False(moved.HasLine("joining"));
        }
        await clients.StopAsync();
        await CrashTests.JudgeOnEveryNodeAsync(cluster, history);
    }

    [Fact]
    public async Task A_damaged_group_and_damaged_registers_are_refilled()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, Apis(TestCluster.NodeName));
        var node = cluster.Nodes[0];
        await RedisAsync(node, "OK", "set", "kept", "x");
        var group = Assert.Single(Directory.GetDirectories(Path.Combine(node.DataDirectory, "groups")));
        await TestCluster.WaitAsync("the group is founded", () => Task.FromResult(cluster.Nodes.All(
            each => each.Log.Split("this node votes from now on").Length == 3)));
        foreach (var directory in new[] { group, Path.Combine(node.DataDirectory, "registers") })
        {
            await node.KillAsync();
            File.Delete(Path.Combine(directory, NodeFiles.Mark));
            var said = node.Log.Length;
            node.Start(Apis(node.Name));
            await TestCluster.WaitAsync(
                "it votes again", () => Task.FromResult(node.Log[said..].Contains("has admitted")
                    && node.Log[said..].Split("has admitted")[1].Contains("configuration 3: n1, n2, n3")));
        }
        await RedisAsync(node, "x", "get", "kept");
    }

    [Checklist("11", "12")]
    [Claim("10")]
    [Theory]
    [InlineData("zeroed")]
    [InlineData("cut")]
    [InlineData("garbled")]
    public async Task A_laggard_and_a_damaged_node_are_no_quorum_that_could_forget_a_write(string damage)
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var (laggard, damaged, intact) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await laggard.KillAsync();
        await cluster.PutEventuallyAsync("acknowledged", "x", intact);
        // The journal writes its mark when it is idle. Damage beyond the mark looks like a torn write.
        var files = new NodeFiles(damaged);
        var records = await cluster.MetricAsync(damaged, "synod_journal_records_total");
        await TestCluster.WaitAsync("the mark covers the write", () => Task.FromResult(files.ReadMark() >= records));
        await Task.WhenAll(damaged.KillAsync(), intact.KillAsync());
        var (segment, half) = (files.Segments[^1], (int)files.EndOf(files.Segments[^1]) / 2);
        Action destroy = damage switch
        {
            "zeroed" => () => files.Write(segment, half, new byte[half + 1]),
            "cut" => () => files.Cut(segment, half),
            _ => () => files.Flip(segment, half, half),
        };
        destroy();
        var before = files.Summary();
        laggard.Start();
        damaged.Start("--heartbeat-interval", "20", "--election-timeout", "100");
        Assert.Equal(1, await damaged.ExitAsync());
        Assert.True(damaged.HasLine("no file was changed", "synod recover --from-node"));
        Assert.Equal(before, files.Summary());
        intact.Start();
        damaged.Start();
        await cluster.WaitUntilVotingAsync(damaged);
        Assert.Equal("x", await cluster.LocalValueAsync(damaged, "acknowledged"));
    }

    [Fact]
    public async Task A_lone_survivor_becomes_a_new_cluster_that_can_grow()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, Apis(TestCluster.NodeName));
        var (former, survivor) = (cluster.Nodes[0], cluster.Nodes[1]);
        await TestCluster.WaitAsync("the group is founded", () => Task.FromResult(
            survivor.Log.Split("this node votes from now on").Length == 3));
        await cluster.ForgetAsync(cluster.Nodes[2]);
        await cluster.PutEventuallyAsync("kept", "x", former);
        await RedisAsync(former, "OK", "set", "kept", "x");
        await Task.WhenAll(former.KillAsync(), survivor.KillAsync());
        string[] recover = ["recover", "--from-node", survivor.DataDirectory, "--peer-url", survivor.PeerUrl];
        var before = new NodeFiles(survivor).Summary();
        Assert.Contains("are lost", (await SynodAsync(recover)).Output);
        Assert.Equal(before, new NodeFiles(survivor).Summary());
        Assert.Equal(0, (await SynodAsync([.. recover, "--yes"])).ExitCode);
        survivor.Start(Apis(survivor.Name));
        former.Start(Apis(former.Name));
        Assert.Equal(1, await former.ExitAsync());
        Assert.True(former.HasLine("the cluster was recovered from n2"));
        await cluster.ForgetAsync(former);
        await cluster.WaitUntilVotingAsync(survivor);
        var added = await cluster.NewNodeAsync("n4");
        await MemberAsync(cluster, "add", added.Name, added.PeerUrl);
        added.Start([.. Existing, .. Apis(added.Name)]);
        await cluster.WaitUntilVotingAsync(added);
        Assert.Equal("x", await cluster.LocalValueAsync(added, "kept"));
        await RedisAsync(added, "x", "get", "kept");
    }

    [Fact]
    public async Task A_member_that_was_removed_while_it_was_down_learns_it_and_stops()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var removed = cluster.Nodes[2];
        await removed.KillAsync();
        await MemberAsync(cluster, "remove", removed.Name);
        await cluster.Nodes[0].WaitForLineAsync("configuration 3: n1, n2");
        removed.Start();
        Assert.Equal(2, await removed.ExitAsync());
        Assert.True(removed.HasLine("removed from the cluster"));
    }

    [Fact]
    public async Task A_sole_founder_that_lost_its_disk_does_not_go_on_as_a_second_cluster()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var (founder, added) = (cluster.Nodes[0], await cluster.NewNodeAsync("n2"));
        await MemberAsync(cluster, "add", added.Name, added.PeerUrl);
        added.Start(Existing);
        await cluster.WaitUntilVotingAsync(added);
        await founder.KillAsync();
        founder.Wipe();
        // A founder that the other member reaches first never founds a cluster, and waits to be refilled.
        added.Pause();
        founder.Start();
        await cluster.WaitUntilServingAsync(founder);
        added.Continue();
        Assert.Equal(1, await founder.ExitAsync());
        Assert.True(founder.HasLine("it is a member of a running one"));
    }

    [Fact]
    public async Task A_leader_that_stops_in_order_transfers_the_leadership_first()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, "--election-timeout", "5000");
        await MemberSums.WaitUntilEqualAsync(cluster);
        var leader = await cluster.LeaderAsync();
        // A new leader finds its ready voters up to a heartbeat later. It judges a change of members only after that.
        var refused = await RunningCommand.EtcdctlAsync(leader.ClientUrl, "member", "promote", "1");
        Assert.Contains("member not found", refused.Everything);
        var said = leader.Log.Length;
        await leader.TerminateAsync();
        Assert.Contains("higher ballot", leader.Log[said..]);
    }

    private static async Task<CommandResult> SynodAsync(string[] arguments) =>
        await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), arguments);

    private static async Task MemberAsync(TestCluster cluster, params string[] words)
    {
        var result = await SynodAsync(["member", .. words, "--endpoints", cluster.Endpoints, "--timeout", "30"]);
        Assert.True(result.ExitCode == 0, result.Everything);
    }

    private string[] Apis(string name) =>
        ["--listen-redis-urls", $"unix://{_sockets}/{name}", "--listen-zeo-urls", $"unix://{_sockets}/{name}.zeo"];

    private Task RedisAsync(NodeUnderTest node, string answer, params string[] command) => TestCluster.WaitAsync(
        $"{node.Name} answers {answer} to {command[0]}",
        async () => (await RunningCommand.RunAsync("redis-cli", ["-s", $"{_sockets}/{node.Name}", .. command]))
            .Output.Trim() == answer);
}
