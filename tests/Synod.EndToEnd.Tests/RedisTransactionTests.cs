using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Synod.Api.Redis.Tests.Servers;
using Synod.EndToEnd.Tests.Security;

namespace Synod.EndToEnd.Tests;

/// <summary>Commands on several keys through real processes. Node n serves Redis clients on 127.0.0.n.</summary>
/// <remarks>The longest commands need both processors to end before their deadline, so these tests run alone.</remarks>
[CollectionDefinition(nameof(RedisTransactionTests), DisableParallelization = true)]
[Collection(nameof(RedisTransactionTests))]
public sealed class RedisTransactionTests(ITestOutputHelper output)
{
    private const int TransfersPerStep = 30;

    private static readonly string[] Accounts = [.. Enumerable.Range(0, 10).Select(static i => $"account:{i}")];

    private readonly int _port = TestPorts.Take();
    private readonly ConcurrentDictionary<string, int> _transfers = new();
    private readonly ConcurrentDictionary<string, int> _unknown = new();
    private volatile bool _isOver;

    [Checklist("25", "38")]
    [Fact]
    public async Task A_bank_keeps_its_total_while_members_change_are_refilled_and_coordinators_die()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, FlagsOf(TestCluster.NodeNumber));
        var (first, second, third) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var fourth = await cluster.NewNodeAsync("n4");
        var names = cluster.Nodes.Select(static node => node.Name).ToList();
        var tellers = names.SelectMany(_ => Enumerable.Range(0, 3), (name, _) => Task.Factory.StartNew(
            () => Transfer(name), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)).ToList();
        try
        {
            await ProgressAsync(first, second, third);

            // A coordinator dies while the registers are written under the new members.
            await MemberAsync("add", fourth.Name, fourth.PeerUrl);
            Start(fourth);
            await cluster.WaitUntilVotingAsync(fourth);
            await first.KillAsync();
            await ProgressAsync(second, third, fourth);
            await MemberAsync("remove", first.Name);
            await cluster.ForgetAsync(first);
            await ProgressAsync(second, third, fourth);

            // A coordinator dies with its disk. Another one dies as soon as the refilled node is ready.
            await second.KillAsync();
            second.Wipe();
            second.SetMembers([second, third, fourth]);
            Start(second);
            await cluster.WaitUntilReadyAsync(second);
            await third.KillAsync();
            await ProgressAsync(second, fourth);

            // The registers of that one are damaged, so it is repaired.
            File.Delete(Path.Combine(third.DataDirectory, "registers", Disks.NodeFiles.Mark));
            Start(third);
            await cluster.WaitUntilReadyAsync(third);
            await fourth.KillAsync();
            await ProgressAsync(second, third);
        }
        finally
        {
            _isOver = true;
            await Task.WhenAll(tellers);
        }
        foreach (var node in new[] { second, third })
        {
            Assert.Equal(0, TotalOf(await AskAsync(node, ["MGET", .. Accounts])));
            foreach (var name in names)
            {
                var counted = TotalOf(await AskAsync(node, "MGET", name));
                Assert.InRange(counted, _transfers[name], _transfers[name] + _unknown.GetValueOrDefault(name));
            }
        }

        void Start(NodeUnderTest node) =>
            node.Start([.. FlagsOf(node.Name[1..]), "--initial-cluster-state", "existing"]);

        Task MemberAsync(params string[] words) => TestCluster.WaitAsync($"member {words[0]} succeeds", async () =>
            (await RunningCommand.RunAsync(first.Executable, ["member", .. words, "--endpoints", third.ClientUrl]))
                .ExitCode == 0);

        Task ProgressAsync(params NodeUnderTest[] nodes)
        {
            var before = new Dictionary<string, int>(_transfers);
            return TestCluster.WaitAsync("every running node commits transfers", () => Task.FromResult(
                tellers.Exists(static teller => teller.IsFaulted) || nodes.All(node => TransfersPerStep
                    <= _transfers.GetValueOrDefault(node.Name) - before.GetValueOrDefault(node.Name))));
        }
    }

    /// <summary>Both commands have nearly 8 MiB. The first also has nearly the most arguments.</summary>
    [Theory]
    [InlineData(32_767, 240)]
    [InlineData(510, 16_384)]
    public async Task The_longest_MSET_and_DEL_are_atomic_also_if_their_node_dies(int count, int length)
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, FlagsOf(TestCluster.NodeNumber));
        var (coordinator, observer) = (cluster.Nodes[0], cluster.Nodes[1]);
        var keys = Enumerable.Range(0, count).Select(i => $"{i:D5}".PadRight(length, 'k')).ToArray();
        await AskAsync(coordinator, "MSET", "a", "1", "b", "1");

        // The first sight of a write ends the node. Key by key, the others would never be written.
        var set = Task.Run(() => TryAsk(coordinator.Name, ["MSET", .. keys.SelectMany(key => new[] { key, "x" })]));
        await TestCluster.WaitAsync("MSET commits", async () =>
            await AskAsync(observer, "EXISTS", keys[0]) == "1" || (set.IsCompleted && await set != "+OK"));
        await coordinator.KillAsync();
        Assert.Contains(await set, new[] { "+OK", null });
        Assert.Equal($"{count}", await AskAsync(observer, ["EXISTS", .. keys]));
        Assert.Equal($"{count}", await AskAsync(observer, ["DEL", .. keys]));
        Assert.Equal("2", await AskAsync(cluster.Nodes[2], "DBSIZE"));
    }

    [Fact]
    public async Task A_user_of_one_prefix_exports_whole_transactions_and_learns_no_other_key()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        await secured.First.TerminateAsync();
        secured.First.Start([.. secured.Flags, "--listen-redis-urls", $"{secured.Rediss},redis://127.0.0.1:{_port}"]);
        await secured.Cluster.WaitUntilReadyAsync(secured.First);
        using var alice = Login("alice");
        using var root = Login("root");
        await SetAsync(["MSET", .. Enumerable.Range(0, 300).SelectMany(static i => new[] { $"a/m{i}", "x" })]);
        Assert.All(["EXPORT BEGIN", "EXPORT BEGIN a"], line => Assert.StartsWith("-NOPERM", alice.Ask(line)));
        alice.Ask("EXPORT BEGIN a/");
        await SetAsync("MSET a/first 0 a/zlast 0 b/secret 0".Split(' '));
        Assert.DoesNotContain("secret", alice.Ask("EXPORT CONTINUE a/") + alice.Ask("EXPORT FINISH a/"));
        Assert.StartsWith("-NOPERM", alice.Ask("EXPORT FINISH b/"));

        var load = Task.Factory.StartNew(
            () =>
            {
                for (var i = 1; !_isOver; i++)
                {
                    root.Ask($"MSET a/first {i} a/zlast {i} b/secret {i}");
                    Thread.Sleep(5); // Paces the load, so that it leaves the processors to other tests.
                }
            },
            default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var said = await SecuredCluster.SynodAsync(
            $"register export {secured.Files}/a a/ --endpoints {secured.Rediss} {secured.CertificateOf("alice")}");
        _isOver = true;
        await load;
        Assert.Equal("exported 302 keys\n", said);
        var lines = await File.ReadAllLinesAsync($"{secured.Files}/a");
        Assert.Equal(lines[Array.LastIndexOf(lines, "a/first") + 2], lines[Array.LastIndexOf(lines, "a/zlast") + 2]);

        Task SetAsync(string[] command) =>
            TestCluster.WaitAsync("keys are written", () => Task.FromResult(root.Ask(command) == "+OK"));

        RespClient Login(string user)
        {
            var client = new RespClient(_port);
            Assert.Equal("+OK", client.Ask("AUTH", user, $"{user}-secret"));
            return client;
        }
    }

    [Claim("20")]
    [Fact]
    public async Task A_Cluster_client_with_TLS_fails_over_when_its_master_is_killed()
    {
        RunningCommand.Need("node", "nodejs");
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output, 3);
        var (nodes, ports) = (secured.Cluster.Nodes, TestCluster.FreePorts(3));
        foreach (var (node, port) in nodes.Zip(ports))
        {
            await node.TerminateAsync();
            node.Start([.. secured.Flags, "--listen-redis-urls", $"rediss://127.0.0.1:{port}"]);
        }
        await Task.WhenAll(nodes.Select(secured.Cluster.WaitUntilReadyAsync));
        await TestCluster.WaitAsync("the first node knows all addresses", async () => (await RunningCommand.RunAsync(
            "redis-cli", $"--tls {secured.CertificateOf("root")} -p {ports[0]} cluster info".Split(' ')))
            .Output.Contains("known_nodes:3", StringComparison.Ordinal));
        using var client = Process.Start(new ProcessStartInfo(
            "node",
            [$"{SynodExecutable.Root}/tests/clients/npm/redis-cluster.js", secured.Files, $"127.0.0.1:{ports[0]}"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        try
        {
            var master = await client.StandardOutput.ReadLineAsync().WaitAsync(TestCluster.Patience);
            await nodes.Zip(ports).Single(node => master == $"127.0.0.1:{node.Second}").First.KillAsync();
            client.StandardInput.Close();
            var rest = await client.StandardOutput.ReadToEndAsync().WaitAsync(TestCluster.Patience);
            Assert.EndsWith("\ndone\n", rest);
            Assert.DoesNotContain(master!, rest);
        }
        finally
        {
            client.Kill();
        }
    }

    private static long TotalOf(string values) => values.Trim('[', ']').Split(", ")
        .Sum(static value => value == "nil" ? 0 : long.Parse(value.Trim('"'), CultureInfo.InvariantCulture));

    [Fact]
    public async Task Scans_beside_transactions_do_not_stop_a_single_node()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1, FlagsOf("1"));
        Assert.Equal("+OK", await AskAsync(cluster.Nodes[0], "MSET", "a", "0", "b", "0"));
        var load = RunningCommand.RunAsync("redis-cli", $"-p {_port} -r 1500 mset a 1 b 1".Split(' '));
        do
        {
            var scans = await RunningCommand.RunAsync("redis-cli", $"-p {_port} -r 500 dbsize".Split(' '));
            Assert.Equal(["2"], scans.Everything.Trim().Split('\n').Distinct());
        }
        while (!load.IsCompleted);
        Assert.Equal(["OK"], (await load).Everything.Trim().Split('\n').Distinct());
    }

    private string[] FlagsOf(string number) => ["--listen-redis-urls", $"redis://127.0.0.{number}:{_port}"];

    /// <summary>Moves money and counts that in the key with the node's name. It checks the total in between.</summary>
    private void Transfer(string name)
    {
        while (!_isOver)
        {
            var (from, to) = (Accounts[Random.Shared.Next(10)], Accounts[Random.Shared.Next(10)]);
            var answer = TryAsk(name, ["MULTI"], ["DECRBY", from, "7"], ["INCRBY", to, "7"], ["INCR", name], ["EXEC"]);
            if (answer is ['[', ..])
            {
                _transfers.AddOrUpdate(name, 1, static (_, count) => count + 1);
            }
            else if (answer is null || answer.StartsWith("-UNKNOWN", StringComparison.Ordinal))
            {
                _unknown.AddOrUpdate(name, 1, static (_, count) => count + 1);
            }
            if (TryAsk(name, ["MGET", .. Accounts]) is ['[', ..] balances)
            {
                Assert.Equal(0, TotalOf(balances));
            }
            else
            {
                Thread.Sleep(50); // The node is down or not serving, and would refuse retries at once.
            }
        }
    }

    /// <summary>Repeats a command while it has certainly not run.</summary>
    private async Task<string> AskAsync(NodeUnderTest node, params string[] command)
    {
        string? answer = null;
        await TestCluster.WaitAsync($"{node.Name} runs {command[0]}", async () =>
        {
            answer = await Task.Run(() => TryAsk(node.Name, command));
            return answer?.Split(' ')[0] is not ("" or "-LOADING" or "-TRYAGAIN" or "-CLUSTERDOWN");
        });
        return answer!;
    }

    /// <returns>The last answer; empty if nothing was sent, and null if the answer is lost.</returns>
    private string? TryAsk(string name, params string[][] commands)
    {
        try
        {
            using var client = new RespClient(_port, $"127.0.0.{name[1..]}");
            return commands.Select(client.Ask).ToList()[^1];
        }
        catch (SocketException)
        {
            return "";
        }
        catch (IOException)
        {
            return null;
        }
    }
}
