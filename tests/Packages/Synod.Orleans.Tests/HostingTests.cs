using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using Orleans.Messaging;
using Orleans.Runtime;
using Orleans.Storage;
using Synod.Client;

namespace Synod.Orleans.Tests;

/// <summary>The clustering as applications turn it on.</summary>
[Trait("Category", "Slow")]
public sealed class HostingTests
{
    [Fact]
    public async Task A_client_that_starts_before_its_cluster_tries_again()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSynodClient(static options =>
            (options.Endpoints, options.RequestTimeout) = ("http://127.0.0.1:1", TimeSpan.FromMilliseconds(50)));
        builder.UseOrleansClient(static client => client.UseSynodClustering());
        using var host = builder.Build();
        var error = await Record.ExceptionAsync(host.Services.GetRequiredService<IGatewayListProvider>().GetGateways);
        Assert.NotNull(error);
        Assert.True(await host.Services.GetRequiredService<IClientConnectionRetryFilter>()
            .ShouldRetryConnectionAttempt(error, CancellationToken.None));
    }

    [Fact]
    public async Task A_silo_and_a_client_find_each_other()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        var (siloPort, gatewayPort) = (TestPorts.Take(), TestPorts.Take());
        var server = Host.CreateApplicationBuilder();
        server.Services.AddSingleton(cluster.Client);
        server.UseOrleans(silo => silo
            .UseSynodClustering().ConfigureEndpoints(IPAddress.Loopback, siloPort, gatewayPort));
        using var silo = server.Build();
        await silo.StartAsync();

        var application = Host.CreateApplicationBuilder();
        application.Services.AddSingleton(cluster.Client);
        application.UseOrleansClient(static client => client.UseSynodClustering());
        using var client = application.Build();
        await client.StartAsync();
        var management = client.Services.GetRequiredService<IClusterClient>().GetGrain<IManagementGrain>(0);
        var member = Assert.Single(await management.GetHosts(onlyActive: true));
        Assert.Equal((siloPort, SiloStatus.Active), (member.Key.Endpoint.Port, member.Value));
        await client.StopAsync();
        await silo.StopAsync();
    }

    [Fact]
    public void The_configuration_of_Orleans_can_turn_it_on()
    {
        var builder = Host.CreateApplicationBuilder(
        [
            "--Orleans:Clustering:ProviderType=Synod", "--Orleans:Clustering:ServiceKey=synod",
            "--ConnectionStrings:synod=http://127.0.0.1:1",
        ]);
        builder.UseOrleansClient();
        using var host = builder.Build();
        Assert.IsType<GatewayList>(host.Services.GetRequiredService<IGatewayListProvider>());
        Assert.NotNull(host.Services.GetRequiredService<SynodClient>());
    }

    [Fact]
    public void The_configuration_can_turn_on_storage_and_reminders_of_one_cluster()
    {
        string[] settings =
        [
            "--Orleans:Clustering:ProviderType=Synod", "--Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1",
            "--Orleans:GrainStorage:carts:ProviderType=Synod", "--Orleans:GrainStorage:carts:ServiceKey=synod",
            "--Orleans:Reminders:ProviderType=Synod", "--ConnectionStrings:synod=http://127.0.0.1:1",
        ];
        using var host = Host.CreateApplicationBuilder(settings).UseOrleans().Build();
        Assert.IsType<GrainStorage>(host.Services.GetRequiredKeyedService<IGrainStorage>("carts"));
        Assert.IsType<ReminderTable>(host.Services.GetRequiredService<IReminderTable>());

        var two = Host.CreateApplicationBuilder(
            [.. settings, "--Orleans:Reminders:ConnectionString=http://127.0.0.1:2"]);
        Assert.Contains("different servers", Assert.Throws<InvalidOperationException>(() => two.UseOrleans()).Message);
    }

    [Fact]
    public async Task Silos_grains_and_reminders_stay_apart_below_one_prefix()
    {
        await using var cluster = await SynodTestCluster.StartAsync(
            1, static node => node.RequestTimeout = TimeSpan.FromMinutes(1));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(cluster.Client);
        builder.UseOrleans(static silo => silo
            .UseSynodClustering("shop/").AddSynodGrainStorageAsDefault("shop/").UseSynodReminderService("shop/")
            .ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), TestPorts.Take()));
        using var host = builder.Build();
        var ada = GrainId.Create("user", "ada");
        await host.Services.GetRequiredService<IGrainStorage>().WriteStateAsync("age", ada, new GrainState<int>(36));
        await host.Services.GetRequiredService<IReminderTable>()
            .UpsertRow(new ReminderEntry { GrainId = ada, ReminderName = "pay" });

        await host.Services.GetRequiredService<IMembershipTable>()
            .DeleteMembershipTableEntriesAsync("default", CancellationToken.None);

        Assert.Equal(
            [
                "shop/grains.orleans/default/Default/user/ada/age",
                $"shop/reminders.orleans/default/{ada.GetUniformHashCode():x8}/user/ada/pay",
            ],
            (await cluster.Client.Keys.ListAsync(KeyRange.All)).Entries.Select(static entry => entry.Key));
    }

    [Fact]
    public void Without_a_cluster_the_error_names_the_missing_call()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.UseOrleans(static silo => silo.UseSynodClustering());
        using var host = builder.Build();
        var error = Assert.Throws<InvalidOperationException>(host.Services.GetRequiredService<IMembershipTable>);
        Assert.Contains("AddSynodMember()", error.Message, StringComparison.Ordinal);
    }
}
