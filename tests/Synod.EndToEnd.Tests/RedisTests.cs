using System.Globalization;
using System.Net.Sockets;

namespace Synod.EndToEnd.Tests;

/// <summary>Redis clients against three real processes.</summary>
public sealed class RedisTests(ITestOutputHelper output) : IDisposable
{
    private const int Rounds = 30;
    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-redis-").FullName;

    public void Dispose() => Directory.Delete(_sockets, recursive: true);

    [Fact]
    public async Task Redis_clients_lose_no_change_when_a_node_is_killed()
    {
        RunningCommand.Need("redis-cli", "redis-tools");
        string[] flags = ["--listen-redis-urls", $"unix://{_sockets}/{TestCluster.NodeName}.sock"];
        await using var cluster = await TestCluster.StartAsync(output, 3, flags);
        var (acknowledged, unknown) = (0, 0);
        var dead = cluster.Nodes[0];
        for (var i = 0; i < Rounds; i++)
        {
            if (i == Rounds / 3)
            {
                await dead.KillAsync();
            }
            var node = cluster.Nodes[i < Rounds / 3 ? i % 3 : 1 + (i % 2)];
            var answer = await AskAsync(node, "incr", "n");
            var isKnown = int.TryParse(answer, CultureInfo.InvariantCulture, out var value);
            Assert.True(isKnown || answer.StartsWith("UNKNOWN ", StringComparison.Ordinal), answer);
            (acknowledged, unknown) = isKnown ? (acknowledged + 1, unknown) : (acknowledged, unknown + 1);
            Assert.True(!isKnown || (value >= acknowledged && value <= acknowledged + unknown), answer);
        }
        Assert.True(unknown <= 2, $"{unknown} outcomes are unknown");
        dead.Start([.. flags.Select(flag => flag.Replace(TestCluster.NodeName, dead.Name, StringComparison.Ordinal))]);
        await cluster.WaitUntilServingAsync(dead);
        var expected = await AskAsync(cluster.Nodes[1], "get", "n");
        await TestCluster.WaitAsync("the node that came back answers", async () =>
            await AskAsync(dead, "get", "n") == expected);
        Assert.Equal("n", await AskAsync(dead, "keys", "*"));
    }

    [Fact]
    public async Task A_subscriber_and_a_loaded_script_outlive_the_node_of_the_publisher()
    {
        string[] flags = ["--listen-redis-urls", $"unix://{_sockets}/{TestCluster.NodeName}.sock"];
        await using var cluster = await TestCluster.StartAsync(output, 3, flags);
        var (dead, publisher, listener) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var hash = await AskAsync(dead, "script", "load", "return 7");
        await TestCluster.WaitAsync(
            "the script is known", async () => await AskAsync(publisher, "evalsha", hash, "0") == "7");
        await dead.KillAsync();
        await TestCluster.WaitAsync("a message arrives", async () =>
        {
            // A node that is slow for seconds disconnects its subscribers, so each attempt has a new one.
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint($"{_sockets}/{listener.Name}.sock"));
            await socket.SendAsync("SUBSCRIBE news\r\n"u8.ToArray());
            using var reader = new StreamReader(new NetworkStream(socket));
            return await ReadsAsync(reader, ":1") && await AskAsync(publisher, "publish", "news", "hello") == "1"
                && await ReadsAsync(reader, "hello");
        });
        Assert.Equal("7", await AskAsync(listener, "evalsha", hash, "0"));

        static async Task<bool> ReadsAsync(StreamReader reader, string expected)
        {
            try
            {
                while (await reader.ReadLineAsync() is { } line)
                {
                    if (line == expected)
                    {
                        return true;
                    }
                }
                return false;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task The_register_commands_work_and_an_export_restores_every_kind_of_key()
    {
        string[] flags = ["--listen-redis-urls", $"unix://{_sockets}/{TestCluster.NodeName}.sock"];
        await using var cluster = await TestCluster.StartAsync(output, 1, flags);
        var endpoint = $"unix://{_sockets}/{cluster.Nodes[0].Name}.sock";
        async Task<(int Code, string Output)> RunAsync(params string[] arguments)
        {
            var result = await RunningCommand.RunAsync(
                await SynodExecutable.PathAsync(), ["register", .. arguments, "--endpoints", endpoint]);
            return (result.ExitCode, result.Output.Trim());
        }

        Assert.Equal((0, ""), await RunAsync("set", "color", "red"));
        Assert.Equal((1, ""), await RunAsync("cas", "color", "green", "blue"));
        Assert.Equal((0, ""), await RunAsync("cas", "color", "red", "blue"));
        Assert.Equal((0, "blue"), await RunAsync("get", "color"));
        Assert.Equal(0, (await RunAsync("lock", "report", "w1", "--ttl", "1h")).Code);
        Assert.Equal((1, ""), await RunAsync("lock", "report", "w2"));
        Assert.Equal((0, ""), await RunAsync("unlock", "report", "w1"));
        foreach (
            var command in (string[][])[["hset", "h", "a", "1", "b", "2"], ["sadd", "s", "x"], ["rpush", "l", "1", "2"],
            ["zadd", "z", "1.5", "m"], ["set", "t", "gone soon", "ex", "3600"]])
        {
            await AskAsync(cluster.Nodes[0], command);
        }

        var file = Path.Combine(_sockets, "export");
        Assert.Equal((0, "exported 6 keys"), await RunAsync("export", file));
        foreach (var key in (string[])["color", "h", "s", "l", "z", "t"])
        {
            Assert.Equal((0, ""), await RunAsync("del", key));
        }
        var export = await File.ReadAllTextAsync(file);
        await File.WriteAllTextAsync(file + ".cut", export[..export.LastIndexOf('*')]);
        Assert.Equal(1, (await RunAsync("import", file + ".cut")).Code);
        Assert.Equal((0, ""), await RunAsync("scan"));
        Assert.Equal(0, (await RunAsync("import", file)).Code);
        Assert.Equal((0, "color\nh\nl\ns\nt\nz"), await RunAsync("scan"));
        Assert.Equal("1\n2", await AskAsync(cluster.Nodes[0], "lrange", "l", "0", "-1"));
        Assert.Equal("1.5", await AskAsync(cluster.Nodes[0], "zscore", "z", "m"));
        Assert.InRange(int.Parse(await AskAsync(cluster.Nodes[0], "ttl", "t"), CultureInfo.InvariantCulture), 1, 3600);

        await File.WriteAllTextAsync(file + ".txt", "MULTI\nSET a 1\nINCR a\nEXEC\nmulti\nincr a\nexec\n");
        Assert.Equal((0, "ran 7 commands"), await RunAsync("import", file + ".txt"));
        Assert.Equal("3", await AskAsync(cluster.Nodes[0], "get", "a"));
    }

    private async Task<string> AskAsync(NodeUnderTest node, params string[] command)
    {
        var result = await RunningCommand.RunAsync(
            "redis-cli", ["-s", Path.Combine(_sockets, node.Name + ".sock"), .. command]);
        return result.Output.Trim();
    }
}
