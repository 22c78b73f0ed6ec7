using System.Net;
using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Synod;
using Synod.Client;
using Synod.Contracts.Typed;
using Xunit;

namespace AppNamespace.Tests;

public sealed class OrderTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public void A_repeated_order_stays_shipped()
    {
        var orders = new TestState<OrderState>(); // Commands need no cluster.
        orders.Execute(new PlaceOrder("1", "pen"));
        orders.Execute(new MarkShipped("1"));

        Assert.True(orders.Execute(new PlaceOrder("1", "pen")).IsShipped);
    }

    [Fact]
    public void This_version_can_follow_the_released_one()
    {
        var present = StateShape.Of<OrderState>();
        File.WriteAllText("present.json", present.ToString()); // With each release, copy it over released.json.

        var conflicts = present.ConflictsWith(StateShape.Parse(File.ReadAllText("released.json")));

        Assert.True(conflicts.Count == 0, string.Join('\n', conflicts));
    }

    [Fact]
    public async Task Each_application_has_a_cluster_of_its_own()
    {
        await using var first = NewApplication();
        await using var second = NewApplication();
        var http = await PlaceOrderAsync(first);

        Assert.Equal(new OrderRow("pen"), await http.GetFromJsonAsync<OrderRow>("/orders/1", Stop));
        Assert.Equal(HttpStatusCode.NotFound, (await second.CreateClient().GetAsync("/orders/1", Stop)).StatusCode);
    }

    [Fact]
    public async Task Concurrent_requests_ship_an_order_once()
    {
        var carrier = new TestCarrier(TimeSpan.Zero);
        await using var application = NewApplication(carrier);
        var http = await PlaceOrderAsync(application);

        var answers = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => http.PostAsync("/orders/1/ship", null)));

        Assert.All(answers, answer => Assert.Equal(HttpStatusCode.OK, answer.StatusCode));
        Assert.Equal(1, carrier.Calls.CurrentCount);
    }

    [Fact]
    public async Task Shipping_stops_when_its_lock_is_lost()
    {
        var carrier = new TestCarrier(Timeout.InfiniteTimeSpan);
        await using var application = NewApplication(carrier);
        var http = await PlaceOrderAsync(application);
        var shipping = http.PostAsync("/orders/1/ship", null, Stop);
        Assert.True(await carrier.Calls.WaitAsync(http.Timeout, Stop));

        await application.Services.GetRequiredService<IKeys>().DeleteAsync(KeyRange.Prefix("locks/").WithLocks(), Stop);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await shipping).StatusCode);
        Assert.Equal(new OrderRow("pen", IsShipped: false), await http.GetFromJsonAsync<OrderRow>("/orders/1", Stop));
    }

    [Fact]
    public async Task The_orders_are_counted_each_night()
    {
        await using var application = NewApplication();
        await PlaceOrderAsync(application);

        await application.Services.GetRequiredService<SynodTestClock>().AdvanceAsync(TimeSpan.FromDays(1), Stop);

        var report = await application.Services.GetRequiredService<IKeys>().GetAsync(NightlyJob.Key, Stop);
        Assert.StartsWith("orders: 1,", report?.Value.ToString());
    }

    private static WebApplicationFactory<Program> NewApplication(ICarrier? carrier = null) =>
        new WebApplicationFactory<Program>().WithWebHostBuilder(host => host.ConfigureServices(services =>
        {
            services.UseSynodTestCluster(); // This application gets an empty cluster of its own, in memory.
            services.AddSingleton(carrier ?? new TestCarrier(TimeSpan.Zero));
        }));

    private static async Task<HttpClient> PlaceOrderAsync(WebApplicationFactory<Program> application)
    {
        var http = application.CreateClient();
        (await http.PutAsync("/orders/1?item=pen", null)).EnsureSuccessStatusCode();
        return http;
    }

    private sealed class TestCarrier(TimeSpan duration) : ICarrier
    {
        public SemaphoreSlim Calls { get; } = new(0);

        public Task SendAsync(string orderId, long fencingToken, CancellationToken cancellation)
        {
            Calls.Release();
            return Task.Delay(duration, cancellation);
        }
    }
}
