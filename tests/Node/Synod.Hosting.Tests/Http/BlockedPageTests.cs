using System.Diagnostics.Metrics;
using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting.Http;

namespace Synod.Hosting.Tests.Http;

public sealed class BlockedPageTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly Deadlines _deadlines = new();
    private readonly TaskCompletionSource _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Patience };
    private readonly HttpHost _host;

    public BlockedPageTests() => _host = new HttpHost(
        new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"] }, NullLoggerFactory.Instance, _deadlines);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _released.TrySetResult();
        await _host.DisposeAsync();
        _http.Dispose();
    }

    [Fact]
    public async Task Scrapes_end_while_a_gauge_blocks_and_succeed_afterwards()
    {
        using var meter = new Meter(new MeterOptions("Synod.Test") { Scope = _host.MeterScope });
        var readings = 0;
        meter.CreateObservableGauge("blocking", () =>
        {
            _blocked.TrySetResult();
            _released.Task.Wait(Patience * 2);
            return Interlocked.Increment(ref readings);
        });
        await _host.StartAsync();

        await RequireRefusalsAsync();
        _released.SetResult();

        // The refused scrapes that waited for the first one have read nothing.
        Assert.Contains("\nblocking 2\n", await _http.GetStringAsync(Page), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scrapes_end_while_their_preparation_hangs()
    {
        _host.BeforeScrape = () =>
        {
            _blocked.TrySetResult();
            return _released.Task;
        };
        await _host.StartAsync();

        await RequireRefusalsAsync();
    }

    private Uri Page => new(_host.Addresses[0] + "/metrics");

    private async Task RequireRefusalsAsync()
    {
        for (var scrape = 0; scrape < 3; scrape++)
        {
            var asked = _http.GetAsync(Page);
            await _blocked.Task.WaitAsync(Patience);
            await _deadlines.EndNextAsync().WaitAsync(Patience);
            using var answer = await asked;
            Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        }
    }

    /// <summary>Its timers end only when the test ends them.</summary>
    private sealed class Deadlines : TimeProvider
    {
        private readonly Channel<Action> _ends = Channel.CreateUnbounded<Action>();

        public async Task EndNextAsync() => (await _ends.Reader.ReadAsync())();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _ends.Writer.TryWrite(() => callback(state));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
