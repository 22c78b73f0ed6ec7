using System.Collections.Concurrent;
using System.Diagnostics;
using Synod.Client.Etcd;
using Synod.EndToEnd.Tests;
using Synod.EndToEnd.Tests.Overload;
using Synod.Server.CommandLine;

namespace Synod.Server.Tests.Setup;

/// <summary>Anonymous clients of all APIs keep writing while real processes found a cluster.</summary>
public sealed class KilledFounderTests : CommandTest
{
    private const int PortsPerNode = 7;
    private const int Apis = 7;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<string, bool> _written = [];
    private readonly List<Process> _nodes = [];
    private readonly int _port = TestPorts.Take(3 * PortsPerNode);
    private int _lastKey;

    /// <summary>Shows that these clients would notice an open cluster.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public Task Without_the_setting_every_API_takes_anonymous_writes() => WhileWritingAsync(1, async () =>
    {
        await StartAsync(1, []);
        while (_written.Count < Apis)
        {
            await Task.Delay(Pause, Deadline);
        }
    });

    [Fact]
    [Trait("Category", "Slow")]
    public Task A_killed_founder_takes_no_anonymous_write() => KillAtAsync(1, 1);

    /// <summary>The revision of the users is 1 at first, 2 with root, 3 with its role, and 4 at the end.</summary>
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public Task Killed_founders_take_no_anonymous_write(int revision) => KillAtAsync(3, revision);

    /// <summary>Kills all founders when the users reach a revision; for 0, as soon as a port answers.</summary>
    private Task KillAtAsync(int founders, int revision) => WhileWritingAsync(founders, async () =>
    {
        await File.WriteAllTextAsync(PathOf("password"), "secret");
        string[] flags = ["--require-auth", "--root-password-file", PathOf("password"), "--bcrypt-cost=4"];
        await StartAsync(founders, flags);
        await AwaitRevisionAsync(revision);
        KillAll();
        await StartAsync(founders, flags);
        await AwaitRevisionAsync(4);
        await Task.WhenAll(WritersOf(founders).Select(write => write(Deadline)));

        Assert.Empty(_written.Keys);
        // A write whose answer was lost in a kill would show here.
        var login = $"--user root:secret --endpoints 127.0.0.1:{_port} --timeout 60";
        Assert.Matches("^OK, revision 2\\s", await SucceedAsync($"put k v {login}"));
    });

    private async Task AwaitRevisionAsync(int revision)
    {
        using var client = new EtcdClient([new Uri($"http://127.0.0.1:{_port}")], TimeSpan.FromSeconds(5));
        while (await client.ProductVersionAsync(client.Endpoints.First(), Deadline) is null)
        {
            await Task.Delay(Pause, Deadline);
        }
        for (var seen = 0UL; seen < (ulong)revision;)
        {
            try
            {
                seen = (await client.CallAnyAsync(
                    static (i, o) => new Protocol.Etcd.Auth.AuthClient(i).AuthStatusAsync(new(), o), false, Deadline))
                    .AuthRevision;
            }
            catch (EtcdException)
            {
                await Task.Delay(Pause, Deadline); // The cluster has no leader yet.
            }
        }
    }

    private async Task WhileWritingAsync(int founders, Func<Task> run)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Deadline);
        var writers = Task.WhenAll(WritersOf(founders).Select(async write =>
        {
            while (!end.IsCancellationRequested)
            {
                await write(end.Token);
                await Task.Delay(Pause * founders, CancellationToken.None);
            }
        }));
        try
        {
            await run();
        }
        finally
        {
            KillAll();
            await end.CancelAsync();
            await writers;
        }
    }

    private IEnumerable<Func<CancellationToken, Task>> WritersOf(int founders)
    {
        foreach (var first in Enumerable.Range(0, founders).Select(node => _port + (node * PortsPerNode)))
        {
            ClientPort[] ports =
            [
                new EtcdPort(first), new RedisPort(first + 2), new S3Port(first + 3), new ZeoPort(first + 4),
                new ZeroMqPort(first + 5), new ZooKeeperPort(first + 6),
            ];
            yield return ends => PutAsync(first, ends);
            foreach (var port in ports)
            {
                yield return ends => WriteAsync(port, ends);
            }
        }
    }

    private async Task WriteAsync(ClientPort port, CancellationToken ends)
    {
        var steps = port is S3Port ? [S3Port.CreateBucket] : port.Write(Interlocked.Increment(ref _lastKey), 10);
        if (await PortClient.RunAsync(port, steps, ends) is null)
        {
            _written[port.Name] = true;
        }
    }

    private async Task PutAsync(int port, CancellationToken ends)
    {
        var actions = new Server.Actions.ClientActions(
            [new Uri($"http://127.0.0.1:{port}")], TimeSpan.FromSeconds(5), TextWriter.Null, TextWriter.Null);
        if (await actions.PutAsync("k", "v", ends) == SynodCommandLine.ExitCodeDone)
        {
            _written["gRPC"] = true;
        }
    }

    private async Task StartAsync(int founders, string[] flags)
    {
        var cluster = string.Join(',', Enumerable.Range(0, founders).Select(node => $"n{node}=http://{At(node, 1)}"));
        for (var node = 0; node < founders; node++)
        {
            string[] words =
            [
                "serve", $"--name=n{node}", "--data-dir", PathOf($"n{node}"), $"--initial-cluster={cluster}",
                $"--listen-client-urls=http://{At(node, 0)}", $"--listen-peer-urls=http://{At(node, 1)}",
                $"--listen-redis-urls=redis://{At(node, 2)}", $"--listen-s3-urls=http://{At(node, 3)}",
                $"--listen-zeo-urls=zeo://{At(node, 4)}", $"--listen-zeromq-urls=tcp://{At(node, 5)}",
                $"--listen-zookeeper-urls=zookeeper://{At(node, 6)}", "--log-level=error", "--stop-with-stdin",
                .. flags,
            ];
            var start = new ProcessStartInfo(await SynodExecutable.PathAsync(), words) { RedirectStandardInput = true };
            _nodes.Add(Process.Start(start)!);
        }

        string At(int node, int offset) => $"127.0.0.1:{_port + (node * PortsPerNode) + offset}";
    }

    private void KillAll()
    {
        _nodes.ForEach(static node => node.Kill());
        foreach (var node in _nodes)
        {
            node.WaitForExit();
            node.Dispose();
        }
        _nodes.Clear();
    }
}
