using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace Synod.EndToEnd.Tests;

/// <summary>The clients of ZooKeeper, unchanged, against real processes.</summary>
public sealed partial class ZooKeeperTests(ITestOutputHelper output)
{
    private const string Python = "/usr/bin/python3";
    private const int RoundsPerStep = 3;

    private static readonly string s_clients = Path.Combine(SynodExecutable.Root, "tests", "clients", "zookeeper");

    /// <summary>The ports of the nodes are this number with a last digit of 1, 2 or 3.</summary>
    private readonly int _tens = (TestPorts.Take(20) / 10) + 1;

    private string Servers => $"127.0.0.1:{_tens}1,127.0.0.1:{_tens}2,127.0.0.1:{_tens}3";

    [Claim("25")]
    [Fact]
    public Task The_recipes_of_kazoo_keep_their_rules_while_members_are_killed() =>
        RunWithKillsAsync(Python, Path.Combine(s_clients, "recipes.py"), Servers);

    [Claim("25")]
    [Fact]
    [Trait("Category", "Long")]
    public Task The_recipes_of_Curator_keep_their_rules_while_members_are_killed()
    {
        string[] jars = ["zookeeper", "curator-client", "curator-framework", "curator-recipes", "guava"];
        var paths = Array.ConvertAll(jars, static jar => $"/usr/share/java/{jar}.jar");
        Assert.True(paths.All(File.Exists), "This test needs libcurator-recipes-java and default-jdk-headless.");
        return RunWithKillsAsync(
            "java", "-cp", string.Join(':', paths), Path.Combine(s_clients, "Recipes.java"), Servers);
    }

    [Fact]
    public async Task A_recovery_keeps_the_tree_and_its_zxids_continue_above_the_lost_ones()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1, FlagsOf(TestCluster.NodeNumber));
        var node = cluster.Nodes[0];
        var before = await CreateAsync("/kept");
        await node.KillAsync();
        var recovery = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), "recover", "--from-node", node.DataDirectory, "--peer-url", node.PeerUrl,
            "--bump-revision", "5000000000", "--yes");
        Assert.True(recovery.ExitCode == 0, recovery.Everything);
        node.Start(FlagsOf("1"));
        var after = await CreateAsync("/kept/child");
        Assert.True(after.Min() > before.Max() + 5_000_000_000, $"session and zxid: {after[0]}, {after[1]}");

        async Task<long[]> CreateAsync(string path)
        {
            await TestCluster.WaitAsync("the tree has a leader", async () => await ModeAsync(1) is not "");
            var run = await RunningCommand.RunAsync(Python, "-c", $"""
                from kazoo.client import KazooClient
                client = KazooClient("127.0.0.1:{_tens}1", timeout=40)
                client.start(120)
                print(client.client_id[0], client.create("{path}", include_data=True)[1].czxid)
                """);
            Assert.True(run.ExitCode == 0, run.Everything);
            return Array.ConvertAll(run.Output.Split(' '), long.Parse);
        }
    }

    [GeneratedRegex(@"Mode: (\w+)")]
    private static partial Regex Mode();

    private string[] FlagsOf(string number) => ["--listen-zookeeper-urls", $"zookeeper://127.0.0.1:{_tens}{number}"];

    private async Task<string> ModeAsync(int number)
    {
        try
        {
            using var client = new TcpClient("127.0.0.1", (10 * _tens) + number);
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes("srvr"));
            using var reader = new StreamReader(client.GetStream());
            return Mode().Match(await reader.ReadToEndAsync()).Groups[1].Value;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return ""; // The node does not listen yet.
        }
    }

    /// <summary>
    /// Kills each member once, the leader first. The program prints a line for each round of its work.
    /// </summary>
    private async Task RunWithKillsAsync(string program, params string[] arguments)
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, FlagsOf(TestCluster.NodeNumber));
        using var client = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var (rounds, errors) = (0, client.StandardError.ReadToEndAsync());
        client.OutputDataReceived += (_, _) => Interlocked.Increment(ref rounds);
        client.BeginOutputReadLine();
        try
        {
            List<int> victims = [1, 2, 3];
            while (victims.Count > 0)
            {
                await ProgressAsync();
                var modes = await Task.WhenAll(victims.Select(ModeAsync));
                var victim = victims[Math.Max(0, Array.IndexOf(modes, "leader"))];
                victims.Remove(victim);
                await cluster.Nodes[victim - 1].KillAsync();
                await ProgressAsync();
                cluster.Nodes[victim - 1].Start(FlagsOf($"{victim}"));
                await cluster.WaitUntilReadyAsync(cluster.Nodes[victim - 1]);
            }
            client.StandardInput.Close();
            await client.WaitForExitAsync().WaitAsync(TestCluster.Patience);
        }
        finally
        {
            client.Kill();
            output.WriteLine($"{rounds} rounds\n{await errors}");
        }
        Assert.Equal(0, client.ExitCode);

        async Task ProgressAsync()
        {
            var wanted = Volatile.Read(ref rounds) + RoundsPerStep;
            await TestCluster.WaitAsync(
                "the client makes progress",
                () => Task.FromResult(client.HasExited || Volatile.Read(ref rounds) >= wanted));
            Assert.False(client.HasExited);
        }
    }
}
