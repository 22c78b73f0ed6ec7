using System.Net;
using System.Net.Sockets;
using Synod.Client.Etcd;

namespace Synod.EndToEnd.Tests;

/// <summary>More connections than the operating system grants a node.</summary>
public sealed class ManyClientsTests(ITestOutputHelper output)
{
    private const int OpenFiles = 528;

    [Fact]
    public async Task A_server_raises_its_soft_limit_and_keeps_files_for_its_database()
    {
        var place = NodePlace.Here with { Launcher = ["prlimit", "--nofile=1024:2048"] };
        await using var cluster = await TestCluster.StartAsync(
            output, [place], static _ => Task.CompletedTask,
            "--listen-zeo-urls", $"zeo://127.0.0.1:{TestCluster.FreePorts(1)[0]}");
        await cluster.Nodes[0].WaitForLineAsync("limits connections=");
        Assert.True(cluster.Nodes[0].HasLine($"limits connections={2048 - 384 - 576} ", "open_files=2048"));
    }

    [Theory]
    [InlineData(64)]
    [InlineData(128)]
    public async Task A_server_with_too_few_file_descriptors_refuses_to_start_and_names_the_limit(int count)
    {
        var result = await RunningCommand.RunAsync(
            "prlimit", $"--nofile={count}:{count}", await SynodExecutable.PathAsync(), "serve");
        Assert.Equal(1, result.ExitCode);
        Assert.Contains($"the limit of open files is {count}", result.Everything, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_free_file_descriptors_a_node_serves_on_and_takes_new_clients_when_others_leave()
    {
        var place = NodePlace.Here with { Launcher = ["prlimit", $"--nofile={OpenFiles}:{OpenFiles}"] };
        await using var cluster = await TestCluster.StartAsync(output, [place], static _ => Task.CompletedTask);
        var node = cluster.Nodes[0];
        using var old = cluster.Client(node);
        await old.PutAsync(TestCluster.Put("a", "before"), CancellationToken.None);
        var crowd = new List<Socket>();
        try
        {
            foreach (var port in new[] { node.ClientPort, node.PeerPort })
            {
                for (var i = 0; i < 2 * OpenFiles; i++)
                {
                    var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                    crowd.Add(socket);
                    await socket.ConnectAsync(IPAddress.Loopback, port);
                }
            }
            await node.WaitForLineAsync("New client connections are refused");
            await old.PutAsync(TestCluster.Put("a", "during"), CancellationToken.None);
            using var late = cluster.Client(node);
            var refusal = await Assert.ThrowsAsync<EtcdException>(
                () => late.PutAsync(TestCluster.Put("a", "late"), CancellationToken.None));
            Assert.Contains("its limit of open files", refusal.Message, StringComparison.Ordinal);
            Assert.Equal(RequestOutcome.NotDone, refusal.Outcome);
        }
        finally
        {
            crowd.ForEach(socket => socket.Dispose());
        }
        await cluster.PutEventuallyAsync("a", "after", node);
        Assert.Equal("after", await cluster.LocalValueAsync(node, "a"));
    }

    [Fact]
    public async Task Above_the_limit_a_Redis_client_reads_the_reason()
    {
        var port = TestPorts.Take(1);
        var place = NodePlace.Here with { Launcher = ["prlimit", $"--nofile={OpenFiles}:{OpenFiles}"] };
        await using var cluster = await TestCluster.StartAsync(
            output, [place], static _ => Task.CompletedTask, "--listen-redis-urls", $"redis://127.0.0.1:{port}");
        var crowd = new List<TcpClient>();
        try
        {
            string? answer;
            do
            {
                crowd.Add(new TcpClient("127.0.0.1", port));
                var stream = crowd[^1].GetStream();
                await stream.WriteAsync("*2\r\n$6\r\nEXISTS\r\n$1000\r\n"u8.ToArray());
                await stream.WriteAsync(new byte[1000]);
                await stream.WriteAsync("\r\n"u8.ToArray());
                using var reader = new StreamReader(stream, leaveOpen: true);
                answer = await reader.ReadLineAsync();
            }
            while (answer == ":0" && crowd.Count < OpenFiles);
            Assert.Matches("^-ERR max number of clients reached: .* its limit of open files", answer);
        }
        finally
        {
            crowd.ForEach(static client => client.Dispose());
        }
    }

    [Fact]
    public async Task A_node_that_gets_no_file_descriptor_at_all_goes_on_with_what_it_has()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        // Of two members the lower one dials, so it needs a new socket all the time.
        var (node, gone) = (cluster.Nodes[0], cluster.Nodes[2]);
        // The runtime loads code when it is used for the first time, and ends the process if it cannot open the file.
        await cluster.PutEventuallyAsync("a", "before", node);
        await gone.KillAsync();
        await cluster.PutEventuallyAsync("a", "during", node);
        // The limit applies to the number of a new descriptor. Only 0, 1 and 2 are certainly taken.
        await LimitOpenFilesAsync(node, 3);
        using var late = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await late.ConnectAsync(IPAddress.Loopback, node.ClientPort);
        await node.WaitForLineAsync("Client connections cannot be accepted", "Too many open files");
        await node.WaitForLineAsync("Cannot reach n3", "Too many open files");
        await LimitOpenFilesAsync(node, 4096);
        gone.Start();
        await cluster.WaitUntilServingAsync([.. cluster.Nodes]);
        await cluster.PutEventuallyAsync("a", "after", node);
    }

    [Fact]
    public async Task A_journal_that_gets_no_file_descriptor_waits_for_one()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var node = cluster.Nodes[0];
        using var client = cluster.PatientClient(node);
        var put = TestCluster.Put("a", new string('a', 1 << 20));
        await client.PutAsync(put, CancellationToken.None);
        await LimitOpenFilesAsync(node, 3);
        var refusal = await Assert.ThrowsAsync<EtcdException>(() => WriteUntilAsync(static () => false));
        Assert.Contains("space exceeded", refusal.Message, StringComparison.Ordinal);
        await node.WaitForLineAsync("journal-", "Too many open files");

        // The next segment exists when writes are possible again. It needs no further descriptor.
        await LimitOpenFilesAsync(node, 4096);
        await cluster.PutEventuallyAsync("b", "between", node);
        await LimitOpenFilesAsync(node, 3);
        var left = 40;
        await WriteUntilAsync(() => --left < 0);
        await LimitOpenFilesAsync(node, 4096);
        await cluster.PutEventuallyAsync("b", "after", node);

        async Task WriteUntilAsync(Func<bool> isDone)
        {
            for (var i = 0; i < 100 && !isDone(); i++)
            {
                await client.PutAsync(put, CancellationToken.None);
            }
        }
    }

    private static async Task LimitOpenFilesAsync(NodeUnderTest node, int count)
    {
        var result = await RunningCommand.RunAsync("prlimit", "--pid", $"{node.ProcessId}", $"--nofile={count}:");
        Assert.True(result.ExitCode == 0, result.Everything);
    }
}
