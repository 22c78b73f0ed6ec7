using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using Google.Protobuf;
using Synod.Client.Etcd;
using Synod.EndToEnd.Tests.Links;
using Synod.Protocol.Etcd;

namespace Synod.EndToEnd.Tests;

/// <summary>
/// A cluster of real processes on free ports with its data in a temporary directory. Disposing ends every process that
/// it started, and puts the ends of the logs into the test's output, which is shown when the test fails.
/// </summary>
internal sealed class TestCluster : IAsyncDisposable
{
    /// <summary>Stands for the name of each node in the flags that all get.</summary>
    public const string NodeName = "{node}";

    /// <summary>Stands for the number in that name.</summary>
    public const string NodeNumber = "{number}";

    private const int LogLinesShown = 60;

    /// <summary>How long a cluster may take on a busy machine until it does what a test waits for.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    /// <summary>How long one request may take before its outcome counts as unknown.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(50);

    /// <summary>An archive dictates the addresses of its peers. Clusters with the same first one take turns.</summary>
    private static readonly ConcurrentDictionary<string, SemaphoreSlim> s_turns = [];

    private readonly ITestOutputHelper _output;
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Patience };

    private SemaphoreSlim? _turn;

    private TestCluster(
        ITestOutputHelper output, string executable, IReadOnlyList<NodePlace> places, IReadOnlyList<PeerRelay> relays)
    {
        _output = output;
        var count = places.Count;
        var ports = FreePorts(2 * count).ToArray();
        for (var i = 0; i < count; i++)
        {
            ports[2 * i + 1] = places[i].PeerPort != 0 ? places[i].PeerPort : ports[2 * i + 1];
        }
        var cluster = string.Join(',', Enumerable.Range(0, count).Select(i => string.Create(
            CultureInfo.InvariantCulture,
            $"n{i + 1}={places[i].PeerScheme}://{places[i].PeerHost}:{(relays.Count > 0 ? relays[i].Port : ports[2 * i + 1])}")));
        InitialCluster = cluster;
        Nodes =
        [
            .. Enumerable.Range(0, count).Select(i => new NodeUnderTest(
                executable, string.Create(CultureInfo.InvariantCulture, $"n{i + 1}"), _directory,
                ports[2 * i], ports[2 * i + 1], cluster, places[i])),
        ];
    }

    public IReadOnlyList<NodeUnderTest> Nodes { get; private set; }

    /// <summary>The members as the flag of that name lists them.</summary>
    public string InitialCluster { get; }

    /// <summary>All client addresses, with commas.</summary>
    public string Endpoints => string.Join(',', Nodes.Select(node => node.ClientUrl));

    /// <summary>A directory for whatever else a test needs.</summary>
    public string TemporaryDirectory => _directory;

    /// <summary>Makes a cluster, starts it, and waits until every node serves.</summary>
    public static Task<TestCluster> StartAsync(ITestOutputHelper output, int count, params string[] more) =>
        StartAsync(output, [.. Enumerable.Repeat(NodePlace.Here, count)], static _ => Task.CompletedTask, more);

    /// <summary>Makes a cluster at the given places, prepares what it needs, and starts it.</summary>
    public static Task<TestCluster> StartAsync(
        ITestOutputHelper output, IReadOnlyList<NodePlace> places, Func<TestCluster, Task> prepare,
        params string[] more) =>
        StartAsync(output, places, [], prepare, node => [.. more.Select(
            argument => argument.Replace(NodeName, node.Name, StringComparison.Ordinal)
                .Replace(NodeNumber, node.Name[1..], StringComparison.Ordinal))]);

    /// <summary>Makes a cluster in which each node has flags of its own, and starts it.</summary>
    public static Task<TestCluster> StartAsync(
        ITestOutputHelper output, int count, Func<NodeUnderTest, string[]> flagsOf) =>
        StartAsync(output, [.. Enumerable.Repeat(NodePlace.Here, count)], [], static _ => Task.CompletedTask, flagsOf);

    /// <summary>
    /// Makes a cluster whose members reach each other through the given relays, one for each, and starts it.
    /// </summary>
    public static Task<TestCluster> StartBehindAsync(ITestOutputHelper output, IReadOnlyList<PeerRelay> relays) =>
        StartAsync(
            output, [.. Enumerable.Repeat(NodePlace.Here, relays.Count)], relays,
            cluster =>
            {
                foreach (var (relay, node) in relays.Zip(cluster.Nodes))
                {
                    relay.LeadTo(node.PeerPort);
                }
                return Task.CompletedTask;
            },
            static _ => []);

    /// <summary>The general form: places, relays, a preparation, and flags for each node.</summary>
    public static async Task<TestCluster> StartAsync(
        ITestOutputHelper output, IReadOnlyList<NodePlace> places, IReadOnlyList<PeerRelay> relays,
        Func<TestCluster, Task> prepare, Func<NodeUnderTest, string[]> flagsOf)
    {
        var cluster = new TestCluster(output, await SynodExecutable.PathAsync(), places, relays);
        try
        {
            if (places is [{ PeerPort: not 0 }, ..])
            {
                cluster._turn = s_turns.GetOrAdd(cluster.Nodes[0].PeerUrl, static _ => new SemaphoreSlim(1));
                await cluster._turn.WaitAsync();
            }
            await prepare(cluster);
            foreach (var node in cluster.Nodes)
            {
                node.Start(flagsOf(node));
            }
            await cluster.WaitUntilServingAsync([.. cluster.Nodes]);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Makes another node, without starting it. With the name of an earlier node it has that one's data.</summary>
    public async Task<NodeUnderTest> NewNodeAsync(string name, string scheme = "http", int? clientPort = null)
    {
        var ports = FreePorts(2);
        var others = Nodes.Where(node => node.Name != name).ToList();
        var members = others.Select(node => $"{node.Name}={node.PeerUrl}").Append($"{name}={scheme}://127.0.0.1:{ports[1]}");
        var added = new NodeUnderTest(
            await SynodExecutable.PathAsync(), name, _directory, clientPort ?? ports[0], ports[1],
            string.Join(',', members), NodePlace.Here with { PeerScheme = scheme });
        Nodes = [.. Nodes, added];
        return added;
    }

    /// <summary>Ends a node that is no longer a member.</summary>
    public async Task ForgetAsync(NodeUnderTest node)
    {
        await node.DisposeAsync();
        Nodes = [.. Nodes.Where(other => other != node)];
    }

    /// <summary>Waits until a node serves and votes.</summary>
    public async Task WaitUntilVotingAsync(NodeUnderTest node)
    {
        await WaitUntilServingAsync(node);
        await WaitAsync($"{node.Name} votes", async () => await MetricAsync(node, "etcd_server_is_learner") == 0);
    }

    /// <summary>Waits for <c>/readyz</c>. The node must not end meanwhile.</summary>
    public Task WaitUntilReadyAsync(NodeUnderTest node) => WaitAsync($"{node.Name} is ready", async () =>
    {
        Assert.True(node.IsRunning, $"{node.Name} has ended");
        try
        {
            await GetTextAsync(node, "/readyz");
            return true;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false; // It is not ready, or does not listen yet.
        }
    });

    /// <summary>Ports without a listener.</summary>
    public static IReadOnlyList<int> FreePorts(int count) => [.. Enumerable.Range(TestPorts.Take(count), count)];

    /// <summary>Asks until the condition holds.</summary>
    /// <exception cref="TimeoutException">It does not within <see cref="Patience"/>; the message names it.</exception>
    public static async Task WaitAsync(string what, Func<Task<bool>> condition)
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (watch.Elapsed > Patience)
            {
                throw new TimeoutException($"Not within {Patience.TotalSeconds} s: {what}");
            }
            await Task.Delay(PollPause);
        }
    }

    /// <summary>Waits until each of the nodes says that it serves.</summary>
    public async Task WaitUntilServingAsync(params NodeUnderTest[] nodes)
    {
        foreach (var node in nodes)
        {
            await WaitAsync($"{node.Name} serves", async () =>
            {
                Assert.True(node.IsRunning, $"{node.Name} ended instead of serving");
                return await IsServingAsync(node);
            });
        }
    }

    /// <summary>Whether a node says that it serves.</summary>
    public async Task<bool> IsServingAsync(NodeUnderTest node)
    {
        try
        {
            using var deadline = new CancellationTokenSource(RequestTimeout);
            using var answer = await _http.GetAsync(new Uri(node.Endpoint, "/health"), deadline.Token);
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    /// <summary>The text at a path of a node's client port.</summary>
    public async Task<string> GetTextAsync(NodeUnderTest node, string path)
    {
        try
        {
            return await _http.GetStringAsync(new Uri(node.Endpoint, path));
        }
        catch (TaskCanceledException e)
        {
            // Further requests show whether the node, the page or only that connection hangs.
            var threads = node.IsRunning ? DescribeThreads(node.ProcessId) : "";
            var pages = await Task.WhenAll(DescribeAsync(path), DescribeAsync("/version"));
            throw new TaskCanceledException(
                $"{node.Name} was silent. Afterwards {string.Join(", ", pages)}. Its threads:\n{threads}", e);
        }

        async Task<string> DescribeAsync(string page)
        {
            Task request = _http.GetStringAsync(new Uri(node.Endpoint, page));
            await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return $"{page}: {request.Status}";
        }
    }

    /// <summary>Shows a thread that a tracer has stopped, that spins, or that waits in the kernel.</summary>
    private static string DescribeThreads(int process)
    {
        try
        {
            var lines =
                from task in Directory.GetDirectories($"/proc/{process}/task")
                let status = File.ReadAllText(Path.Combine(task, "stat")).Split(' ').Take(17)
                select $"{string.Join(' ', status)} {File.ReadAllText(Path.Combine(task, "wchan"))}";
            return string.Join('\n', lines);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    /// <summary>What a node's metric of that name shows.</summary>
    public async Task<double> MetricAsync(NodeUnderTest node, string name)
    {
        var page = await GetTextAsync(node, "/metrics");
        var line = Assert.Single(page.Split('\n'), line => line.StartsWith(name, StringComparison.Ordinal));
        return double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    /// <summary>A client of the given nodes, or of all.</summary>
    public EtcdClient Client(params NodeUnderTest[] nodes) => Client(RequestTimeout, nodes);

    /// <summary>
    /// A client that waits for an answer as long as tests wait for anything; for clusters without dead nodes.
    /// </summary>
    public EtcdClient PatientClient(params NodeUnderTest[] nodes) => Client(Patience, nodes);

    private EtcdClient Client(TimeSpan timeout, params NodeUnderTest[] nodes) =>
        new([.. (nodes.Length == 0 ? Nodes : nodes).Select(node => node.Endpoint)], timeout);

    /// <summary>The running node that leads; waits for one.</summary>
    public async Task<NodeUnderTest> LeaderAsync()
    {
        NodeUnderTest? leader = null;
        await WaitAsync("a node leads", async () => (leader = await FindLeaderAsync()) is not null);
        return leader!;
    }

    /// <summary>Has a node lead that is well and caught up.</summary>
    public async Task MoveLeadAsync(NodeUnderTest target)
    {
        using var client = Client(target);
        var id = (await client.StatusAsync(target.Endpoint, CancellationToken.None)).Header.MemberId;
        await WaitAsync($"{target.Name} leads", async () =>
        {
            var leader = await LeaderAsync();
            if (leader != target)
            {
                // It may be refused while the target is behind; the lead may also move by itself meanwhile.
                await RunningCommand.EtcdctlAsync(
                    leader.ClientUrl, "move-leader", id.ToString("x", CultureInfo.InvariantCulture));
            }
            return leader == target;
        });
    }

    /// <summary>Writes until it works: for tests which are about what comes after.</summary>
    public async Task PutEventuallyAsync(string key, string value, params NodeUnderTest[] nodes)
    {
        using var client = Client(nodes);
        await WaitAsync($"{key} can be written", async () =>
        {
            try
            {
                await client.PutAsync(Put(key, value), CancellationToken.None);
                return true;
            }
            catch (EtcdException)
            {
                return false;
            }
        });
    }

    /// <summary>The value that a node itself has of a key, without asking the others; null where it has none.</summary>
    public async Task<string?> LocalValueAsync(NodeUnderTest node, string key)
    {
        using var client = Client(Patience, node);
        var answer = await client.RangeAsync(
            new RangeRequest { Key = ByteString.CopyFromUtf8(key), Serializable = true }, CancellationToken.None);
        return answer.Kvs.Count == 0 ? null : answer.Kvs[0].Value.ToStringUtf8();
    }

    /// <summary>A request to write.</summary>
    public static PutRequest Put(string key, string value) =>
        new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
        {
            await node.DisposeAsync();
        }
        _turn?.Release();
        foreach (var node in Nodes)
        {
            var lines = node.Log.Split('\n');
            _output.WriteLine($"===== the last lines of {node.Name}");
            _output.WriteLine(string.Join('\n', lines.Skip(Math.Max(0, lines.Length - LogLinesShown))));
        }
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>The running node that leads now; null if none says so.</summary>
    public async Task<NodeUnderTest?> FindLeaderAsync()
    {
        foreach (var node in Nodes.Where(node => node.IsRunning))
        {
            using var client = Client(node);
            try
            {
                var status = await client.StatusAsync(node.Endpoint, CancellationToken.None);
                if (status.Leader != 0 && status.Leader == status.Header.MemberId)
                {
                    return node;
                }
            }
            catch (EtcdException)
            {
                continue; // Just dying or just coming: the others are asked.
            }
        }
        return null;
    }
}
