using System.Globalization;
using Synod.Client.Etcd;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>One node with all APIs and the heap of a container of 512 MB, and the loads for its ports.</summary>
internal sealed class LoadedNode(TestCluster cluster, ClientPort[] ports, string[] flags, ITestOutputHelper output)
    : IAsyncDisposable
{
    public const int LargeKey = 1;
    public const int LargeBytes = 1_000_000;

    private const long ContainerBytes = 512 << 20;
    private const int FillWriters = 8;
    private const int ObjectsPerMegabyte = 13_000;

    /// <summary>A store that takes more than this without a refusal has no limit.</summary>
    private const long FillBytesMax = ContainerBytes;

    private static readonly NodePlace s_place =
        NodePlace.Here with { Launcher = ["env", $"DOTNET_GCHeapHardLimit={ContainerBytes / 4 * 3:x}"] };

    private readonly List<(ClientPort Port, int Key)> _filled = [];
    private int _lastKey = LargeKey;

    public IReadOnlyList<ClientPort> Ports => ports;

    public NodeUnderTest Node => cluster.Nodes[0];

    public EtcdClient PatientClient() => cluster.PatientClient(Node);

    public static async Task<LoadedNode> StartAsync(ITestOutputHelper output)
    {
        var first = TestPorts.Take(5);
        string[] flags =
        [
            "--listen-redis-urls", $"redis://127.0.0.1:{first}", "--listen-s3-urls", $"http://127.0.0.1:{first + 1}",
            "--listen-zeo-urls", $"zeo://127.0.0.1:{first + 2}", "--listen-zeromq-urls", $"tcp://127.0.0.1:{first + 3}",
            "--listen-zookeeper-urls", $"zookeeper://127.0.0.1:{first + 4}",
        ];
        var cluster = await TestCluster.StartAsync(output, [s_place], static _ => Task.CompletedTask, flags);
        ClientPort[] ports =
        [
            new EtcdPort(cluster.Nodes[0].ClientPort), new RedisPort(first), new S3Port(first + 1),
            new ZeoPort(first + 2),
            new ZeroMqPort(first + 3), new ZooKeeperPort(first + 4),
        ];
        return new LoadedNode(cluster, ports, flags, output);
    }

    /// <summary>Writes the value that the reading loads ask for.</summary>
    public async Task PrepareAsync()
    {
        await SucceedAsync(ports.OfType<S3Port>().Single(), () => [S3Port.CreateBucket]);
        await Task.WhenAll(ports.Select(port => SucceedAsync(port, () => port.Write(LargeKey, LargeBytes))));
    }

    /// <summary>Writes until the store says that it is full.</summary>
    public async Task FillAsync(ClientPort port)
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        await Task.WhenAll(Enumerable.Range(0, port.FullText is null ? 0 : FillWriters).Select(async _ =>
        {
            string? error = null;
            for (var bytes = 0L;
                error?.Contains(port.FullText!, StringComparison.Ordinal) != true;
                bytes += port.FillBytes)
            {
                Assert.True(
                    bytes < FillBytesMax / FillWriters && !patience.IsCancellationRequested,
                    $"{port.Name} does not say that its store is full: {error}");
                error = await WriteAsync(port, port.FillBytes, patience.Token);
            }
        }));
    }

    /// <summary>Many clients write large values at once, and wait for their answers.</summary>
    public Task FloodAsync(ClientPort port, int clients, TimeSpan lasts) => WithinAsync(
        lasts, clients, async ends =>
        {
            for (var i = 0; i < 4 && !ends.IsCancellationRequested; i++)
            {
                await WriteAsync(port, LargeBytes, ends);
            }
        });

    /// <summary>Many clients send a large write without its end.</summary>
    public Task StallInRequestsAsync(ClientPort port, int clients, TimeSpan lasts) =>
        StallAsync(port, clients, lasts, IncompleteWrite(port));

    /// <summary>Many clients ask for a large value many times, and read nothing.</summary>
    public static Task StallInAnswersAsync(ClientPort port, int clients, TimeSpan lasts) =>
        StallAsync(port, clients, lasts, ManyReads(port));

    /// <summary>One client sends bytes, and then neither sends nor reads until the token ends it.</summary>
    public static async Task StallAsync(ClientPort port, ReadOnlyMemory<byte> bytes, CancellationToken ends)
    {
        using var client = new PortClient(port);
        await client.BeginAsync([], bytes, ends);
        await Task.Delay(Timeout.Infinite, ends).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public static byte[] ManyReads(ClientPort port) =>
        [.. Enumerable.Repeat(port.Read(LargeKey).Request, 200).SelectMany(static request => request)];

    public Step[] LargeWrite(ClientPort port) => port.Write(NextKey(), LargeBytes);

    public ReadOnlyMemory<byte> IncompleteWrite(ClientPort port) => LargeWrite(port)[0].Request.AsMemory(..^1000);

    /// <summary>One client writes and reads huge values, and a ZODB client also a huge transaction.</summary>
    public async Task WriteHugeAsync(ClientPort port, int[] lengthsInMegabytes)
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        foreach (var megabytes in lengthsInMegabytes)
        {
            var key = NextKey();
            if (await PortClient.RunAsync(port, port.Write(key, megabytes * LargeBytes), patience.Token) is null)
            {
                await SucceedAsync(port, () => [port.Read(key)]);
            }
            if (port is ZeoPort zeo)
            {
                var objects = megabytes * ObjectsPerMegabyte;
                var first = Interlocked.Add(ref _lastKey, objects) - objects + 1;
                await PortClient.RunAsync(zeo, ZeoPort.Write(first, 1, objects), patience.Token);
            }
        }
    }

    /// <summary>Writes and reads of large values over gRPC, on several connections.</summary>
    public Task FloodGrpcAsync(int clients, TimeSpan lasts) => WithinAsync(lasts, clients, async ends =>
    {
        using var client = cluster.Client(Node);
        var put = TestCluster.Put("grpc", new string('v', LargeBytes));
        var read = new Protocol.Etcd.RangeRequest { Key = TestCluster.Put($"e{LargeKey}", "").Key };
        Task[] calls =
        [
            .. Enumerable.Range(0, 4).Select(_ => client.PutAsync(put, ends)),
            .. Enumerable.Range(0, 4).Select(_ => client.RangeAsync(read, ends)),
        ];
        await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.All(calls, static call => Assert.True(call.Exception?.InnerException is null or EtcdException));
    });

    /// <summary>No store has ended, and every port returns what it has stored.</summary>
    public async Task AssertReadsAsync(string after)
    {
        AssertAlive();
        await Task.WhenAll(ports.Select(port => SucceedAsync(port, () => [port.Read(LargeKey)])));
        Assert.DoesNotContain("\"stopped\"", await cluster.GetTextAsync(Node, "/state"), StringComparison.Ordinal);
        var atLimit = (await MetricsAsync("dotnet_gc_collections_at_limit_total")).Single();
        output.WriteLine($"{DateTime.UtcNow:T} all ports serve after {after}; {atLimit} collections at the limit");
    }

    /// <summary>A port takes a value, and returns it.</summary>
    public async Task AssertServesAsync(ClientPort port, int bytes)
    {
        var key = NextKey();
        await SucceedAsync(port, () => port.Write(key, bytes));
        await SucceedAsync(port, () => [port.Read(key)]);
        AssertAlive();
    }

    /// <summary>Deletes a part of what the loads have written. Then every port takes writes again.</summary>
    public async Task AssertRecoversAsync()
    {
        await Parallel.ForEachAsync(
            _filled.Where(static written => written.Key % 2 == 0), new ParallelOptions { MaxDegreeOfParallelism = 16 },
            async (written, _) => await SucceedAsync(written.Port, () => written.Port.Delete(written.Key)));
        await Task.WhenAll(ports.Select(port => SucceedAsync(port, () => port.Write(NextKey(), LargeBytes))));
        AssertAlive();
    }

    public async Task RestartAsync()
    {
        await Node.KillAsync();
        Node.Start(flags);
        await cluster.LeaderAsync();
    }

    /// <summary>The values of a metric with labels.</summary>
    public async Task<long[]> MetricsAsync(string name) =>
    [
        .. (await cluster.GetTextAsync(Node, "/metrics")).Split('\n')
            .Where(line => line.StartsWith(name, StringComparison.Ordinal))
            .Select(static line => (long)double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture)),
    ];

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    /// <summary>Runs clients until they end, or until the time of the load is over.</summary>
    private static async Task WithinAsync(TimeSpan lasts, int clients, Func<CancellationToken, Task> client)
    {
        using var ends = new CancellationTokenSource(lasts);
        await Task.WhenAll(Enumerable.Range(0, clients).Select(_ => Task.Run(() => client(ends.Token))));
    }

    private static Task StallAsync(ClientPort port, int clients, TimeSpan lasts, ReadOnlyMemory<byte> bytes) =>
        WithinAsync(lasts, clients, ends => StallAsync(port, bytes, ends));

    private void AssertAlive()
    {
        Assert.True(Node.IsRunning, "the node has ended");
        Assert.DoesNotContain("OutOfMemory", Node.Log, StringComparison.Ordinal);
        // The limit covers only the heap. A container also counts the other memory that no file backs.
        var anonymous = File.ReadLines($"/proc/{Node.ProcessId}/status")
            .Single(static line => line.StartsWith("RssAnon:", StringComparison.Ordinal));
        output.WriteLine(anonymous);
        Assert.InRange(long.Parse(anonymous[8..^2], CultureInfo.InvariantCulture) << 10, 0, ContainerBytes);
    }

    private int NextKey() => Interlocked.Increment(ref _lastKey);

    private async Task<string?> WriteAsync(ClientPort port, int bytes, CancellationToken ends)
    {
        var key = NextKey();
        var error = await PortClient.RunAsync(port, port.Write(key, bytes), ends);
        lock (_filled)
        {
            _filled.AddRange(error is null ? [(port, key)] : []);
        }
        return error;
    }

    private async Task SucceedAsync(ClientPort port, Func<Step[]> steps)
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        string? refusal = null;
        while (await PortClient.RunAsync(port, steps(), patience.Token) is { } error)
        {
            refusal = patience.IsCancellationRequested ? refusal : error;
            AssertAlive();
            await Task.Delay(50);
            Assert.False(patience.IsCancellationRequested, $"{port.Name} does not serve: {refusal}");
        }
    }
}
