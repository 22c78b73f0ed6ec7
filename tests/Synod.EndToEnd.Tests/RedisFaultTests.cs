using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;

namespace Synod.EndToEnd.Tests;

/// <summary>
/// Clients increment one counter, or two together, through three real processes, which are killed and stopped in turn.
/// </summary>
public sealed class RedisFaultTests(ITestOutputHelper output) : IDisposable
{
    private const int IncrementsPerStep = 20;

    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-redis-").FullName;
    private readonly ConcurrentQueue<(NodeUnderTest Node, long Value)> _acknowledged = new();
    private byte[] _command = [];
    private int _unknown;
    private volatile bool _isOver;

    public void Dispose() => Directory.Delete(_sockets, recursive: true);

    [Theory]
    [InlineData("INCR n")]
    [InlineData("EVAL \"local n = redis.call('incr', 'n') return n == redis.call('incr', 'm') and n or 0\" 2 m n")]
    public async Task Every_running_node_makes_progress_and_no_increment_is_lost_or_repeated(string command)
    {
        _command = System.Text.Encoding.ASCII.GetBytes(command + "\r\n");
        await using var cluster = await TestCluster.StartAsync(output, 3, FlagsOf(TestCluster.NodeName));
        var clients = Task.WhenAll(cluster.Nodes.Select(IncrementAsync));
        try
        {
            foreach (var victim in cluster.Nodes)
            {
                await WaitForProgressAsync(cluster.Nodes);
                victim.Pause();
                await WaitForProgressAsync(cluster.Nodes.Except([victim]));
                victim.Continue();
                await WaitForProgressAsync(cluster.Nodes);
                await victim.KillAsync();
                await WaitForProgressAsync(cluster.Nodes.Except([victim]));
                victim.Start(FlagsOf(victim.Name));
            }
            await WaitForProgressAsync(cluster.Nodes);
        }
        finally
        {
            _isOver = true;
        }
        await clients;
        var values = _acknowledged.Select(static answer => answer.Value).ToList();
        Assert.DoesNotContain(0, values);
        Assert.Distinct(values); // After a lost increment, its value would be returned again.
        Assert.InRange(values.Max(), values.Count, values.Count + _unknown);
    }

    [Fact]
    public async Task A_pause_of_the_node_does_not_count_as_time_of_a_script()
    {
        const string Script = "for i = 1, 2000 do redis.call('incr', KEYS[1]) end return 1";
        await using var cluster = await TestCluster.StartAsync(output, 1, FlagsOf(TestCluster.NodeName));
        var node = cluster.Nodes[0];
        var scripts = RunningCommand.RunAsync(
            "redis-cli", ["-s", $"{_sockets}/{node.Name}.sock", "-r", "200", "eval", Script, "1", "n"]);
        for (var pause = 0; pause < 10 && !scripts.IsCompleted; pause++)
        {
            await Task.Delay(50);
            node.Pause();
            await Task.Delay(150); // Longer than the limit of a script.
            node.Continue();
        }
        Assert.Equal(["1"], (await scripts).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct());
    }

    private string[] FlagsOf(string name) => ["--listen-redis-urls", $"unix://{_sockets}/{name}.sock"];

    private Task WaitForProgressAsync(IEnumerable<NodeUnderTest> nodes)
    {
        var before = _acknowledged.Count;
        return TestCluster.WaitAsync("every running node acknowledges increments", () => Task.FromResult(
            nodes.All(node => _acknowledged.Skip(before).Count(answer => answer.Node == node) >= IncrementsPerStep)));
    }

    private async Task IncrementAsync(NodeUnderTest node)
    {
        while (!_isOver)
        {
            var answer = await SendIncrementAsync(node);
            if (answer is [':', .. var value])
            {
                _acknowledged.Enqueue((node, long.Parse(value, CultureInfo.InvariantCulture)));
                continue;
            }
            if (answer is null || answer.StartsWith("-UNKNOWN", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref _unknown);
            }
            await Task.Delay(20);
        }
    }

    /// <returns>The answer; empty if the command was not sent, and null if the answer is lost.</returns>
    private async Task<string?> SendIncrementAsync(NodeUnderTest node)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint($"{_sockets}/{node.Name}.sock"));
            await socket.SendAsync(_command);
            using var reader = new StreamReader(new NetworkStream(socket));
            return await reader.ReadLineAsync();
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
