using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Storage;
using Synod.Client;

namespace Synod.Orleans.Tests;

/// <summary>The records of grains and reminders in a store that has little space.</summary>
[Trait("Category", "Slow")]
public sealed class QuotaTests : IAsyncLifetime
{
    private const int RecordsPerQuota = 32;

    private static readonly byte[] Content = new byte[32 * 1024];

    private SynodTestCluster _cluster = null!;
    private FaultyKeys _keys = null!;
    private RecordStore _records = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await SynodTestCluster.StartAsync(1, static node =>
        {
            node.StoreBytesMax = RecordsPerQuota * Content.Length;
            node.RequestTimeout = TimeSpan.FromMinutes(1);
        });
        _keys = new FaultyKeys(_cluster.Client.Keys);
        _records = new RecordStore(_keys);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task History_does_not_fill_the_store_and_an_etag_survives_its_compaction()
    {
        var idle = await WriteAsync("idle");
        string? busy = null;
        for (var write = 0; write < 3 * RecordsPerQuota; write++)
        {
            busy = await WriteAsync("busy", busy);
        }
        await Assert.ThrowsAsync<SynodException>(
            async () => await _cluster.Client.Keys.WatchAsync(KeyRange.All, fromRevision: 1).FirstAsync());
        await WriteAsync("idle", idle);
    }

    [Fact]
    public async Task A_full_store_deletes_a_record_but_only_with_its_etag()
    {
        var stale = await WriteAsync("cart");
        var etag = await WriteAsync("cart", stale);
        await FillAsync();

        Assert.False(await _records.DeleteAsync("cart", stale, default));
        Assert.True(await _records.DeleteAsync("cart", etag, default));
        Assert.Null(await _cluster.Client.Keys.GetAsync("cart"));
    }

    [Fact]
    public async Task A_deletion_in_a_full_store_is_unknown_if_its_answer_is_lost()
    {
        var etag = await WriteAsync("cart");
        await FillAsync();

        _keys.RemovalFaults.Enqueue(FaultyKeys.LoseAnswer);
        var error = await Assert.ThrowsAsync<OrleansException>(() => _records.DeleteAsync("cart", etag, default));
        Assert.Contains("is unknown", error.Message);
    }

    [Fact]
    public async Task A_silo_joins_a_full_store()
    {
        await FillAsync();
        var table = new MembershipTable(
            _cluster.Client, new TableKeys("any/", "shop"), TimeSpan.Zero, NullLogger<MembershipTable>.Instance, null,
            default);
        var silo = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPAddress.Loopback, 11111, 1),
            HostName = "host",
            SiloName = "silo",
        };

        Assert.True(await table.InsertRowAsync(silo, new TableVersion(1, "0")));
        await table.UpdateIAmAliveAsync(silo);
        await Assert.ThrowsAsync<OrleansException>(() => WriteAsync("cart"));
    }

    [Fact]
    public async Task A_silo_starts_on_a_full_store_and_clears_a_grain()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_cluster.Client);
        builder.UseOrleans(static silo => silo
            .UseSynodClustering().AddSynodGrainStorageAsDefault().UseSynodReminderService()
            .ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), TestPorts.Take()));
        using var host = builder.Build();
        var storage = host.Services.GetRequiredService<IGrainStorage>();
        var grain = GrainId.Create("user", "ada");
        var state = new GrainState<int>(36);
        await storage.WriteStateAsync("age", grain, state);
        await FillAsync();

        await host.StartAsync();

        await Assert.ThrowsAsync<OrleansException>(() => WriteAsync("cart"));
        await storage.ClearStateAsync("age", grain, state);
        await storage.ReadStateAsync("age", grain, state);
        Assert.False(state.RecordExists);
        await host.StopAsync();
    }

    [Fact]
    public async Task The_cleaner_of_a_full_store_can_coordinate()
    {
        await FillAsync();
        var client = _cluster.Client;

        await using var held = await client.Locks.AcquireAsync("cleaning");
        await using var leader = await client.Elections.CampaignAsync("cleaner", "a");
        (await leader.ProclaimAsync("b")).EnsureDone();
        await using var member = await client.Groups.JoinAsync("cleaners", "a", "address");
        await Task.WhenAll(client.Barriers.ArriveAsync("start", 2), client.Barriers.ArriveAsync("start", 2));

        var progress = new KeyTransaction().IfHeld(held).Put("progress", "1");
        Assert.False(
            (await Assert.ThrowsAsync<SynodException>(() => client.Keys.CommitAsync(progress)))
            .IsOutcomeUnknown);
        Assert.IsType<Done>(await client.Keys.CommitAsync(progress.UseReserve("progress")));
        Assert.False(
            (await Assert.ThrowsAsync<SynodException>(() => client.Keys.CommitAsync(progress.Put("long", Content))))
            .IsOutcomeUnknown);
    }

    private async Task<string> WriteAsync(string key, string? etag = null) =>
        Assert.IsType<string>(await _records.WriteAsync(key, etag, Content, default));

    private Task<OrleansException> FillAsync() => Assert.ThrowsAsync<OrleansException>(async () =>
    {
        for (var record = 0; record < 10 * RecordsPerQuota; record++)
        {
            await WriteAsync($"other/{record}");
        }
    });
}
