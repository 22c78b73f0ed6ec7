using System.Collections.Concurrent;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod.Client;
using Synod.Client.Configuration;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Storage.Memory;
using Synod.Transport.Memory;

namespace Synod.Embedding.Tests;

/// <summary>Three instances of an application, each with a node in its services.</summary>
public sealed class ApplicationTests : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-app-");
    private readonly MemoryNetwork _network = new();
    private readonly MemoryMedium _files = new();
    private readonly ConcurrentQueue<string> _events = new();
    private IHost[] _instances = [];

    public async ValueTask InitializeAsync()
    {
        _instances = [.. Enumerable.Range(1, 3).Select(Create)];
        await Task.WhenAll(_instances.Select(instance => instance.StartAsync()));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_instances.Select(instance => instance.StopAsync()));
        Array.ForEach(_instances, instance => instance.Dispose());
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Elected_work_runs_on_one_instance_and_the_next_begins_after_it_has_ended()
    {
        for (var round = 1; round <= 2; round++)
        {
            await Waiting.UntilAsync(() => Task.FromResult(_events.Count == (2 * round) - 1));
            var leader = _events.Last().Split(' ')[1];
            var instance = _instances.Single(instance => NodeOf(instance).Name == leader);
            await instance.StopAsync();
        }
        var events = _events.Select(text => text.Split(' ')).ToList();
        Assert.All(events, (words, i) => Assert.Equal(i % 2 == 0 ? "begin" : "end", words[0]));
        Assert.All(events.Chunk(2).Where(pair => pair.Length == 2), pair => Assert.Equal(pair[0][1], pair[1][1]));
        Assert.InRange(long.Parse(events[2][2], null), long.Parse(events[0][2], null) + 1, long.MaxValue);
    }

    [Fact]
    public async Task Configuration_changes_while_the_application_runs_and_its_last_values_survive_on_disk()
    {
        var keys = _instances[0].Services.GetRequiredService<IKeys>();
        (await keys.PutAsync("config/Shop/Limit", "10")).EnsureDone();
        var configuration = _instances[2].Services.GetRequiredService<IConfiguration>();
        await Waiting.UntilAsync(() => Task.FromResult(configuration["Shop:Limit"] == "10"));
        (await keys.PutAsync("config/Shop/Limit", "20")).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(configuration["Shop:Limit"] == "20"));
        await _instances[2].StopAsync();
        var next = new ConfigurationBuilder().AddSynod(copyPath: CopyOf("n3")).Build(); // Without any server.
        Assert.Equal("20", next["Shop:Limit"]);
        (await keys.DeleteAsync("config/Shop/Limit")).EnsureDone();
        configuration = _instances[1].Services.GetRequiredService<IConfiguration>();
        await Waiting.UntilAsync(() => Task.FromResult(configuration["Shop:Limit"] is null));
    }

    [Fact]
    public async Task The_health_check_tells_why_a_node_cannot_serve()
    {
        await Waiting.UntilAsync(async () => (await HealthAsync(_instances[0])).Status == HealthStatus.Healthy);
        await _instances[1].StopAsync();
        await _instances[2].StopAsync();
        await Waiting.UntilAsync(async () => (await HealthAsync(_instances[0])).Status == HealthStatus.Unhealthy);
        await Waiting.UntilAsync(() => Task.FromResult(NodeOf(_instances[0]).Problem is not null));
        Assert.Contains(
            "n2 (http://127.0.0.1:2), n3 (http://127.0.0.1:3) cannot be reached",
            (await HealthAsync(_instances[0])).Entries["synod"].Description, StringComparison.Ordinal);
    }

    [Fact]
    public void The_copy_of_the_configuration_is_no_file_that_a_web_project_publishes()
    {
        var source = Assert.Single(new ConfigurationBuilder().AddSynod().Sources);
        Assert.Equal("synod-config.cache", Assert.IsType<SynodConfigurationSource>(source).CopyPath);
    }

    [Fact]
    public void A_removed_instance_is_told_the_settings_of_an_application() => Assert.EndsWith(
        "AddAsync on a running member, and start it with Join = true", ApplicationWording.Of(MemberList.RemovedText),
        StringComparison.Ordinal);

    [Fact]
    public async Task A_wrong_setting_ends_the_start_of_the_application_with_one_line()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["Synod:Name"] = "n4";
        builder.Configuration["Synod:Members:n1"] = "http://127.0.0.1:1";
        builder.Services.AddSynodMember();
        using var application = builder.Build();
        var error = await Assert.ThrowsAsync<NodeStartException>(() => application.StartAsync());
        Assert.Equal("n4 is not among the Members: n1", error.Message);
    }

    [Fact]
    public async Task Services_use_a_replicated_state_machine()
    {
        var (one, other) = (CounterOf(0), CounterOf(1));
        (await one.ExecuteAsync(Counter.Add(5))).EnsureDone();
        Assert.Equal(5, await other.ReadAsync(counter => counter.Total));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Instances_share_a_cache_whose_entries_expire()
    {
        var (one, other) = (CacheOf(0), CacheOf(1));
        await one.SetAsync("forever", [1], new DistributedCacheEntryOptions());
        await one.SetAsync(
            "short", [2], new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromSeconds(1) });
        Assert.Equal([2], await other.GetAsync("short"));
        await Waiting.UntilAsync(async () =>
            (await _instances[0].Services.GetRequiredService<IKeys>().GetAsync("cache/short")) is null);
        Assert.Null(await one.GetAsync("short"));
        Assert.Equal([1], await other.GetAsync("forever"));
        await other.RemoveAsync("forever");
        Assert.Null(await one.GetAsync("forever"));
    }

    [Fact]
    public void A_cookie_of_one_instance_is_valid_on_all()
    {
        var secret = ProtectorOf(0).Protect("user 7");
        Assert.Equal("user 7", ProtectorOf(1).Unprotect(secret));
    }

    private Replicated<Counter> CounterOf(int instance) =>
        _instances[instance].Services.GetRequiredService<Replicated<Counter>>();

    private IDistributedCache CacheOf(int instance) =>
        _instances[instance].Services.GetRequiredService<IDistributedCache>();

    private IDataProtector ProtectorOf(int instance) =>
        _instances[instance].Services.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookies");

    private static SynodNode NodeOf(IHost instance) => instance.Services.GetRequiredService<SynodNode>();

    private static Task<HealthReport> HealthAsync(IHost instance) =>
        instance.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

    private string CopyOf(string name) => Path.Combine(_directory.FullName, name + ".json");

    private IHost Create(int number)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Configuration.AddSynod(copyPath: CopyOf($"n{number}"));
        builder.Services.AddSingleton(_events);
        builder.Services.AddSynodMember(options =>
        {
            options.Name = $"n{number}";
            options.Init = true;
            (options.Network, options.Files) = (_network, _files);
            options.HeartbeatInterval = TimeSpan.FromMilliseconds(50);
            for (var member = 1; member <= 3; member++)
            {
                options.Members[$"n{member}"] = $"http://127.0.0.1:{member}";
            }
        }).AddStateMachine<Counter>("counter");
        builder.Services.AddLeaderElected<Job>();
        builder.Services.AddSynodCache();
        builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToSynod();
        return builder.Build();
    }

    private sealed class Job(SynodNode node, ConcurrentQueue<string> events) : ILeaderElected
    {
        public async Task RunAsync(ILeadership leadership, CancellationToken stoppingToken)
        {
            events.Enqueue($"begin {node.Name} {leadership.FencingToken}");
            await Task.Delay(Timeout.InfiniteTimeSpan, stoppingToken).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing);
            events.Enqueue($"end {node.Name}");
        }
    }
}
