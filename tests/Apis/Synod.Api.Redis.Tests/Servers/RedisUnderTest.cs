using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Tests.Registers;
using Synod.Hosting.Http;
using Synod.Hosting.Tests.Threads;

namespace Synod.Api.Redis.Tests.Servers;

/// <summary>The Redis API on a free port, with registers in memory.</summary>
public sealed class RedisUnderTest : IAsyncLifetime
{
    private readonly HttpHost _host = CreateHost();

    private PollingThread Polling { get; } = new();

    internal MemoryRegisters Registers { get; } = new(new RedisChanges(), TimeProvider.System);

    internal RedisApiOptions Options { get; init; } = new();

    internal ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>The port for Redis clients.</summary>
    public int Port { get; private set; }

    public async ValueTask InitializeAsync()
    {
        var api = new RedisApi(Registers, Options with { ListenUrls = ["redis://127.0.0.1:0"] }, Loggers);
        _host.Poller = Polling.Poller;
        var endpoint = _host.Add(api);
        await _host.StartAsync();
        Port = new Uri(Assert.Single(endpoint.Addresses)).Port;
        Assert.StartsWith("redis://127.0.0.1:", endpoint.Addresses[0], StringComparison.Ordinal);
        Assert.StartsWith("http://127.0.0.1:", Assert.Single(_host.Addresses), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        Polling.Dispose();
    }

    private static HttpHost CreateHost() => new(
        new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"] }, NullLoggerFactory.Instance);
}
