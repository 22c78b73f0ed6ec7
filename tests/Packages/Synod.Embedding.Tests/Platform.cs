using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Transport.Tls;

namespace Synod.Embedding.Tests;

/// <summary>Starts and stops instances with new names, addresses and disks, and lists them in a name server.</summary>
internal sealed class Platform(ITestOutputHelper output) : IAsyncDisposable
{
    public const string Secret = "only the instances know this";

    private readonly string _root = Directory.CreateTempSubdirectory("synod-platform-").FullName;
    private readonly TestNameServer _names = new();
    private readonly List<SynodNode> _running = [];
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly Stopwatch _time = Stopwatch.StartNew();
    private int _started;

    public Action<SynodNodeOptions> Configure { get; init; } = _ => { };

    /// <summary>Otherwise the instances get certificates, because a start with a secret is slow on purpose.</summary>
    public bool UsesSecret { get; init; }

    public IReadOnlyList<SynodNode> Running => [.. _running];

    /// <summary>Addresses that the name server lists although no instance has them.</summary>
    public List<IPEndPoint> Stale { get; } = [];

    public TestNameServer Names => _names;

    public static MemberList ListOf(SynodNode node) => node.Host!.Store.Membership.List!;

    public static Task ReadyAsync(params IEnumerable<SynodNode> nodes) => Waiting.UntilAsync(
        () => Task.FromResult(nodes.All(node => node.Host?.State.Phase == NodePhase.Ready)));

    public Task LoggedAsync(string part) =>
        Waiting.UntilAsync(() => Task.FromResult(_lines.Any(line => line.Contains(part))));

    public SynodNodeOptions NewOptions()
    {
        var name = $"i{++_started}";
        var options = new SynodNodeOptions
        {
            Name = name,
            Discover = $"srv://{_names.Address}/_synod._tcp.shop.test",
            Secret = Secret,
            DataDirectory = Path.Combine(_root, name),
            ListenUrl = $"https://127.0.0.1:{TestPorts.Take()}",
            ReplaceAfter = TimeSpan.FromSeconds(3),
            RequestTimeout = TimeSpan.FromMinutes(1),
        }.AddStateMachine<Counter>("counter");
        Configure(options);
        return options;
    }

    /// <summary>Does not wait for the cluster.</summary>
    public async Task<SynodNode> StartAsync(Action<SynodNodeOptions>? configure = null)
    {
        var options = NewOptions();
        configure?.Invoke(options);
        if (!UsesSecret)
        {
            (options.Secret, options.CertificatesDirectory) = (null, CertificatesFor(options.Name));
        }
        var node = new SynodNode(options, new Lines(this, options.Name));
        _running.Add(node);
        Publish();
        await node.OpenAsync(Waiting.Deadline);
        return node;
    }

    public async Task<SynodNode[]> StartReadyAsync(int count, Action<SynodNodeOptions>? configure = null)
    {
        var nodes = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => StartAsync(configure)).ToList());
        await ReadyAsync(nodes);
        return nodes;
    }

    public async Task StopAsync(params IEnumerable<SynodNode> nodes)
    {
        await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        _running.RemoveAll(nodes.Contains);
        Publish();
    }

    /// <summary>The instances end without a word about it to the others.</summary>
    public async Task CrashAsync(params IEnumerable<SynodNode> nodes)
    {
        foreach (var host in nodes.Select(node => node.Host!))
        {
            host.Store.Abort(new IOException("the machine is gone"));
        }
        await Task.WhenAll(nodes.Select(node => node.Host!.Faulted));
        await StopAsync(nodes);
    }

    public void Publish() => _names.Instances =
        [.. _running.Select(node => IPEndPoint.Parse(new Uri(node.Options.ListenUrl!).Authority)), .. Stale];

    public async ValueTask DisposeAsync()
    {
        await StopAsync(Running);
        _names.Dispose();
        output.WriteLine(string.Join('\n', _lines));
        Directory.Delete(_root, recursive: true);
    }

    private string CertificatesFor(string name)
    {
        var (directory, validity) = (Path.Combine(_root, "certificates"), TimeSpan.FromDays(1));
        var authority = new CertificateAuthority(directory);
        if (!File.Exists(authority.AuthorityFile))
        {
            authority.Create(DateTimeOffset.UtcNow, validity);
        }
        if (!File.Exists(authority.CertificateFileOf(name)))
        {
            authority.Issue(name, [name, "shop.test"], DateTimeOffset.UtcNow, validity);
        }
        return directory;
    }

    private sealed class Lines(Platform platform, string name) : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => platform._lines.Enqueue(
                $"{platform._time.Elapsed.TotalSeconds:F3} {name} {logLevel}: {formatter(state, exception)}");

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
