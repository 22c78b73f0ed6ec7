using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Synod.Hosting;
using Synod.Node.Settings;

namespace Synod.Api.ZooKeeper.Tests;

/// <summary>A cluster of one node in this process.</summary>
public sealed class ServerUnderTest : IAsyncLifetime
{
    private readonly Lines _log = new();
    private NodeHost? _host;

    public ServerUnderTest()
    {
        NodeUrl client = new("127.0.0.1", TestPorts.Take()), peer = new("127.0.0.1", TestPorts.Take());
        Options = new NodeHostOptions
        {
            Name = "n1",
            DataDirectory = Path.Combine(Directory, "data"),
            ListenClientUrls = [client],
            AdvertiseClientUrls = [client],
            ListenPeerUrl = peer,
            InitialCluster = [new ClusterMember("n1", peer)],
            Authentication = new() { BcryptCost = 4 },
        };
    }

    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("synod-zookeeper-").FullName;

    public int Port { get; } = TestPorts.Take();

    internal NodeHostOptions Options { get; set; }

    internal NodeHost Host => _host!;

    internal ZooKeeperApi Api { get; private set; } = null!;

    internal ZooKeeperOptions Settings { get; init; } = new()
    {
        SessionTimeoutMin = TimeSpan.FromMilliseconds(100),
        SessionTimeoutMax = TimeSpan.FromMinutes(10),
        SweepInterval = TimeSpan.FromHours(1),
    };

    public static async Task UntilAsync(Func<Task<bool>> holds, TimeSpan? patience = null)
    {
        using var deadline = new CancellationTokenSource(patience ?? RawClient.Patience);
        while (!await holds())
        {
            await Task.Delay(10, deadline.Token);
        }
    }

    /// <summary>Starts the members as one cluster, and waits until all serve.</summary>
    public static async Task StartClusterAsync(params ServerUnderTest[] members)
    {
        List<ClusterMember> cluster =
            [.. members.Select(static (each, place) => new ClusterMember($"n{place + 1}", each.Options.ListenPeerUrl))];
        foreach (var (member, entry) in members.Zip(cluster))
        {
            member.Options = member.Options with { Name = entry.Name, InitialCluster = cluster };
        }
        await Task.WhenAll(members.Select(static each => each.InitializeAsync().AsTask()));
    }

    public async ValueTask InitializeAsync()
    {
        await StartAsync();
        await UntilAsync(async () => await RawClient.WordAsync(Port, "isro") == "rw");
    }

    public async Task StartAsync(params string[] moreUrls)
    {
        var store = new ZooKeeperStore(Settings);
        string[] urls = [$"zookeeper://127.0.0.1:{Port}", .. moreUrls];
        _host = await NodeHost.StartAsync(
            Options with
            { Groups = [store.Group], ConnectionApis = [node => Api = new ZooKeeperApi(node, store, urls)] },
            _log);
    }

    public bool HasLine(string text) => _log.All.Any(line => line.Contains(text, StringComparison.Ordinal));

    public Task WaitForLineAsync(string text) => UntilAsync(() => Task.FromResult(HasLine(text)));

    public async ValueTask DisposeAsync()
    {
        await (_host?.DisposeAsync() ?? default);
        _log.Dispose();
        System.IO.Directory.Delete(Directory, recursive: true);
        Assert.DoesNotContain(_log.All, static line => line.StartsWith("Error", StringComparison.Ordinal));
    }

    internal Task<RawClient> OpenAsync(int timeout = 600_000) => RawClient.OpenAsync(Port, timeout);

    private sealed class Lines : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> All { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            All.Enqueue($"{logLevel} {formatter(state, exception)} {exception}");

        public void Dispose() => GC.SuppressFinalize(this);
    }
}
