using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Synod.Client;
using Synod.DataProtection;
using Synod.DependencyInjection;
using Synod.Protocol.Etcd;
using Synod.Storage.Memory;

namespace Synod.Embedding.Tests;

/// <summary>One instance of an application with wrong settings, wrong values or failing code.</summary>
[Trait("Category", "Slow")]
public sealed class HostedServiceTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-app-");
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);
    private readonly LoggedExceptions _logged = new();
    private readonly SynodNodeBuilder _node;
    private IHost? _host;

    public HostedServiceTests()
    {
        _builder.Logging.AddProvider(_logged);
        _node = _builder.Services.AddSynodMember(static options => options.Files = new MemoryMedium());
    }

    private string CopyPath => Path.Combine(_directory.FullName, "copy.json");

    public void Dispose()
    {
        _host?.Dispose();
        _logged.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_value_that_the_application_refuses_stops_nothing_and_the_last_good_one_stays()
    {
        _builder.Configuration.AddSynod(copyPath: CopyPath);
        _builder.Services.AddOptions<ShopOptions>().BindConfiguration("Shop");
        await StartAsync();
        var shop = Get<IOptionsMonitor<ShopOptions>>();
        (await Get<IKeys>().PutAsync("config/Shop/Limit", "10")).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(shop.CurrentValue.Limit == 10));
        (await Get<IKeys>().PutAsync("config/Shop/Limit", "ten")).EnsureDone();
        await _logged.WaitForAsync("Shop:Limit");
        Assert.Equal(10, shop.CurrentValue.Limit);
        Assert.Equal("10", new ConfigurationBuilder().AddSynod(copyPath: CopyPath).Build()["Shop:Limit"]);
        (await Get<IKeys>().PutAsync("config/Shop/Limit", "20")).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(shop.CurrentValue.Limit == 20));
        await _host!.StopAsync();
    }

    [Fact]
    public async Task A_new_instance_has_the_configuration_when_it_has_started()
    {
        await StartAsync();
        (await Get<IKeys>().PutAsync("config/Limit", "10")).EnsureDone();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddSynod(copyPath: CopyPath);
        builder.Services.AddSynodParts(_ => Get<SynodClient>());
        using var instance = builder.Build();
        await instance.StartAsync();
        Assert.Equal("10", builder.Configuration["Limit"]);
        await instance.StopAsync();
    }

    [Fact]
    public async Task A_configuration_inside_another_one_follows_the_cluster()
    {
        _builder.Configuration.AddConfiguration(new ConfigurationBuilder().AddSynod(copyPath: CopyPath).Build());
        await StartAsync();
        (await Get<IKeys>().PutAsync("config/Limit", "10")).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(_builder.Configuration["Limit"] == "10"));
        await _host!.StopAsync();
    }

    [Theory]
    [InlineData("shop", "shop/Limit")]
    [InlineData("shop:", "shop:Limit")]
    public async Task A_prefix_of_the_configuration_ends_at_a_separator(string prefix, string key)
    {
        _builder.Configuration.AddSynod(prefix, CopyPath);
        await StartAsync();
        (await Get<IKeys>().CommitAsync(new KeyTransaction().Put("shop2/Limit", "10").Put(key, "10"))).EnsureDone();
        List<string> Names() =>
            [.. _builder.Configuration.AsEnumerable().Where(p => p.Value == "10").Select(p => p.Key)];
        await Waiting.UntilAsync(() => Task.FromResult(Names().Count > 0));
        Assert.Equal("Limit", Assert.Single(Names()));
        await _host!.StopAsync();
    }

    [Fact]
    public async Task A_timeout_inside_elected_work_is_logged_as_its_failure()
    {
        _builder.Services.AddLeaderElected<TimingOut>();
        await StartAsync();
        await _logged.WaitForAsync("the web service did not answer");
    }

    [Theory]
    [InlineData("Member:n1", "http://127.0.0.1:1", "Member")] // Each instance would be a cluster of its own.
    [InlineData("TimeToLive", "00:00:00", "TimeToLive")]
    [InlineData("RequestTimeout", "00:00:00", "RequestTimeout")]
    [InlineData("TimeToLive", "10", "00:00:10")] // .NET reads this as ten days.
    [InlineData("StoreBytesMax", "-1", "StoreBytesMax")]
    [InlineData("DataDirectory", "", "DataDirectory is empty")]
    [InlineData("DataDirectory", " ", "DataDirectory is empty")]
    [InlineData("Members", "n1=http://127.0.0.1:1,n2=http://127.0.0.1:2", "Members")]
    [InlineData("Members:0", "n1=http://127.0.0.1:1", "Members")]
    public async Task A_wrong_setting_is_named_at_the_start(string name, string value, string expected)
    {
        _builder.Configuration["Synod:" + name] = value;
        var error = await Assert.ThrowsAnyAsync<Exception>(StartAsync);
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Paths_and_urls_are_read_as_people_write_them()
    {
        var host = HostSettings.Of(new SynodNodeOptions
        {
            DataDirectory = "~/shop ",
            ClientUrl = "http://127.0.0.1:1 "
        });
        Assert.Equal(
            Path.Join(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), "shop"), host.DataDirectory);
        Assert.Equal("http://127.0.0.1:1", host.ListenClientUrls.Single().ToString());
    }

    [Theory]
    [InlineData("http://0.0.0.0:2379")]
    [InlineData("http://[::]:2379")]
    public void A_wildcard_for_clients_is_advertised_with_the_host_of_the_member(string url)
    {
        var host = HostSettings.Of(
            new SynodNodeOptions { Name = "a", Members = { ["a"] = "http://a.example:5111" }, ClientUrl = url });
        Assert.True(host.ListenClientUrls.Single().IsWildcard);
        Assert.Equal("http://a.example:2379", host.AdvertiseClientUrls.Single().ToString());
    }

    [Fact]
    public async Task A_node_can_be_added_twice_but_not_beside_a_client()
    {
        _builder.Services.AddSynodMember(static options => options.Name = "second");
        Assert.Throws<InvalidOperationException>(() => _builder.Services.AddSynodClient("127.0.0.1:1"));
        await StartAsync();
        Assert.Equal("second", Get<SynodNode>().Name);
        Assert.Single((await Get<HealthCheckService>().CheckHealthAsync()).Entries);
    }

    [Fact]
    public async Task A_container_can_dispose_a_client_synchronously()
    {
        var services = new ServiceCollection().AddSynodClient("127.0.0.1:1").BuildServiceProvider();
        var keys = services.GetRequiredService<IKeys>();
        services.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => keys.GetAsync("key"));
    }

    [Fact]
    public async Task State_machines_of_one_type_are_told_apart_by_their_names()
    {
        _node.AddStateMachine<Counter>("one").AddStateMachine<Counter>("other");
        await StartAsync();
        Assert.Throws<InvalidOperationException>(Get<Replicated<Counter>>);
        var one = _host!.Services.GetRequiredKeyedService<Replicated<Counter>>("one");
        (await one.ExecuteAsync(Counter.Add(5))).EnsureDone();
        Assert.Equal(5, await Get<SynodNode>().StateMachine<Counter>("one").ReadAsync(counter => counter.Total));
    }

    [Fact]
    public async Task The_health_check_names_a_state_machine_that_has_stopped()
    {
        _node.AddStateMachine<Counter>("counter");
        await StartAsync();
        await Assert.ThrowsAsync<SynodException>(() => Get<Replicated<Counter>>().ExecuteAsync(Counter.Add(-1)));
        await Waiting.UntilAsync(async () => (await Get<HealthCheckService>().CheckHealthAsync()).Entries["synod"]
            .Description?.Contains("counter has stopped", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task Replaced_and_removed_cache_entries_leave_no_leases()
    {
        _builder.Services.AddSynodCache();
        await StartAsync();
        foreach (var key in new[] { "kept", "kept", "removed" })
        {
            await Get<IDistributedCache>().SetAsync(key, [1], new() { SlidingExpiration = TimeSpan.FromDays(1) });
        }
        await Get<IDistributedCache>().RemoveAsync("removed");
        var all = await Get<SynodClient>().Requests.ReadAsync(
            (invoker, options) => new Lease.LeaseClient(invoker).LeaseLeasesAsync(new(), options), default);
        Assert.Equal((await Get<IKeys>().GetAsync("cache/kept"))!.LeaseId, Assert.Single(all.Leases).ID);
    }

    [Fact]
    public async Task Refused_and_cancelled_cache_entries_leave_no_leases()
    {
        _builder.Services.AddSynodCache();
        await StartAsync();
        var (cache, options) = (Get<IDistributedCache>(), new DistributedCacheEntryOptions());
        options.SlidingExpiration = TimeSpan.FromDays(1);
        await Assert.ThrowsAsync<SynodException>(() => cache.SetAsync("large", new byte[1_700_000], options));
        for (var i = 0; i < 5; i++)
        {
            using var aborted = new CancellationTokenSource(i);
            await Task.WhenAny(cache.SetAsync("busy", [1], options, aborted.Token));
        }
        await cache.RemoveAsync("busy");
        await Waiting.UntilAsync(async () => (await Get<SynodClient>().Requests.ReadAsync(
            (invoker, call) => new Lease.LeaseClient(invoker).LeaseLeasesAsync(new(), call), default))
            .Leases.Count == 0);
    }

    [Fact]
    public async Task A_disposed_node_does_not_stop_its_application()
    {
        _builder.Configuration.AddSynod(copyPath: CopyPath);
        _builder.Services.AddLeaderElected<TimingOut>();
        await StartAsync();
        await Get<SynodNode>().DisposeAsync();
        var services = Get<IEnumerable<IHostedService>>().OfType<BackgroundService>();
        await Task.WhenAll(services.Select(service => service.ExecuteTask!)).WaitAsync(Waiting.Deadline);
        Assert.False(Get<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public void An_election_without_a_name_is_refused_at_once() =>
        Assert.Throws<ArgumentException>(() => _builder.Services.AddLeaderElected<TimingOut>(""));

    [Fact]
    public async Task A_wrong_endpoint_of_a_client_is_named_at_the_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSynodClient("ftp://server");
        using var application = builder.Build();
        var error = await Assert.ThrowsAsync<FormatException>(() => application.StartAsync());
        Assert.Contains("ftp://server", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_protection_does_not_read_the_keys_of_a_similar_prefix()
    {
        _builder.Services.AddDataProtection().PersistKeysToSynod("shop");
        await StartAsync();
        (await Get<IKeys>().PutAsync("shop2/key", "<other/>")).EnsureDone();
        var elements = Get<IOptions<KeyManagementOptions>>().Value.XmlRepository!.GetAllElements();
        Assert.DoesNotContain(elements, element => element.Name == "other");
    }

    [Fact]
    public async Task A_cache_does_not_reach_the_keys_of_a_similar_prefix()
    {
        _builder.Services.AddSynodCache("shop");
        await StartAsync();
        (await Get<IKeys>().PutAsync("shop2/stock", "5")).EnsureDone();
        await Get<IDistributedCache>().RemoveAsync("2/stock");
        Assert.NotNull(await Get<IKeys>().GetAsync("shop2/stock"));
    }

    [Fact]
    public async Task Keys_of_data_protection_with_the_same_name_are_all_kept()
    {
        await StartAsync();
        var repository = new ClusterKeyRepository(Get<SynodClient>(), "keys/", Timeout.InfiniteTimeSpan);
        repository.StoreElement(new XElement("one"), "");
        repository.StoreElement(new XElement("other"), "");
        Assert.Equal(2, repository.GetAllElements().Count);
    }

    [Fact]
    public async Task Instances_that_start_together_share_the_first_key_of_data_protection()
    {
        await StartAsync();
        ClusterKeyRepository Create() => new(Get<SynodClient>(), "keys/", Timeout.InfiniteTimeSpan);
        var first = Create();
        Assert.Empty(first.GetAllElements());
        Assert.Empty(first.GetAllElements()); // It does not wait for itself.
        var second = Task.Run(Create().GetAllElements);
        await Waiting.UntilAsync(async () =>
            second.IsCompleted
            || (await Get<IKeys>().ListAsync(KeyRange.Prefix("keys/").WithLocks())).Entries.Count == 2);
        first.StoreElement(new XElement("key"), "first");
        Assert.Single(await second.WaitAsync(Waiting.Deadline));
    }

    [Theory]
    [InlineData("expired")]
    [InlineData("revoked")]
    [InlineData("all revoked")]
    public async Task Instances_that_start_together_share_the_successor_of_an_unusable_key(string fate)
    {
        _builder.Services.AddDataProtection().PersistKeysToSynod("keys");
        await StartAsync();
        var (manager, now) = (Get<IKeyManager>(), DateTimeOffset.UtcNow);
        ClusterKeyRepository Create() => new(Get<SynodClient>(), "keys/", Timeout.InfiniteTimeSpan);
        var key = manager.CreateNewKey(now, fate == "expired" ? now : now.AddDays(1));
        if (fate == "revoked")
        {
            manager.RevokeKey(key.KeyId);
        }
        else if (fate == "all revoked")
        {
            manager.RevokeAllKeys(DateTimeOffset.UtcNow);
        }
        var first = Create();
        var before = first.GetAllElements().Count;
        var second = Task.Run(Create().GetAllElements);
        await Waiting.UntilAsync(async () => second.IsCompleted
            || (await Get<IKeys>().ListAsync(KeyRange.Prefix("keys/").WithLocks())).Entries.Count == before + 2);
        Assert.False(second.IsCompleted, "both instances would create a key");
        first.StoreElement(new XElement("key"), "successor");
        Assert.Equal(before + 1, (await second.WaitAsync(Waiting.Deadline)).Count);
    }

    [Fact]
    public void A_node_that_is_used_before_its_application_runs_says_so()
    {
        _host = _builder.Build();
        Assert.Contains("use it in a hosted service", Get<SynodNode>().Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_instance_without_members_warns_and_cannot_add_one()
    {
        await StartAsync();
        await _logged.WaitForAsync("no Members are set");
        await Failing.RefusedAsync(Get<SynodNode>().Members.AddAsync("n2", "http://127.0.0.1:2"));
    }

    private Task StartAsync() => (_host = _builder.Build()).StartAsync();

    private T Get<T>()
        where T : notnull => _host!.Services.GetRequiredService<T>();

    private sealed class ShopOptions
    {
        public int Limit { get; set; }
    }

    private sealed class TimingOut : ILeaderElected
    {
        public Task RunAsync(ILeadership leadership, CancellationToken stoppingToken) =>
            throw new TaskCanceledException("the web service did not answer");
    }
}
