using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans;
using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans.Tests;

/// <summary>What Orleans demands of a membership table, through different nodes of a cluster.</summary>
public sealed class MembershipTableTests : IAsyncLifetime
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private static readonly DateTime Start = new(2030, 1, 2, 3, 4, 5, DateTimeKind.Utc);

    private SynodTestCluster _cluster = null!;
    private int _silos;

    public async ValueTask InitializeAsync()
    {
        _cluster = await SynodTestCluster.StartAsync(
            configure: static options => options.RequestTimeout = TimeSpan.FromSeconds(2));
        await Table(0).InitializeMembershipTableAsync(true); // The first request of a process can exceed the timeout.
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_new_table_is_empty_and_has_version_0()
    {
        var table = Table(0);
        await table.InitializeMembershipTableAsync(true);
        var data = await table.ReadAllAsync();
        Assert.Empty(data.Members);
        Assert.Equal((0, "0"), (data.Version.Version, data.Version.VersionEtag));
    }

    [Fact]
    public async Task A_row_returns_as_it_was_written()
    {
        var entry = NewSilo();
        entry.RoleName = "role";
        entry.UpdateZone = 3;
        entry.FaultZone = 4;
        entry.AddSuspector(NewSilo().SiloAddress, Start.AddTicks(1));
        Assert.True(await Table(0).InsertRowAsync(entry, new TableVersion(1, "0")));
        var data = await Table(1).ReadAllAsync();
        Assert.Equal(1, data.Version.Version);
        var stored = Assert.Single(data.Members).Item1;
        Assert.Equal(entry.ToFullString(), stored.ToFullString());
        Assert.Equal(
            (entry.HostName, entry.RoleName, entry.UpdateZone, entry.FaultZone, entry.IAmAliveTime),
            (stored.HostName, stored.RoleName, stored.UpdateZone, stored.FaultZone, stored.IAmAliveTime));
        Assert.Equal(entry.SuspectTimes, stored.SuspectTimes);
    }

    [Fact]
    public async Task A_row_is_inserted_once_and_only_with_the_present_version()
    {
        var entry = NewSilo();
        var first = (await Table(0).ReadAllAsync()).Version.Next();
        Assert.True(await Table(0).InsertRowAsync(entry, first));
        Assert.False(await Table(1).InsertRowAsync(NewSilo(), first), "the version is old");
        var data = await Table(2).ReadAllAsync();
        Assert.NotEqual(first.VersionEtag, data.Version.VersionEtag);
        Assert.False(await Table(2).InsertRowAsync(entry, data.Version.Next()), "the silo has a row");
        Assert.Equal(data.Version, (await Table(0).ReadAllAsync()).Version);
    }

    [Fact]
    public async Task A_row_is_updated_only_with_the_present_etags()
    {
        var (entry, other) = (NewSilo(), NewSilo());
        await InsertAsync(entry, other);
        var before = await Table(0).ReadRowAsync(entry.SiloAddress);
        var etag = Assert.Single(before.Members).Item2;
        entry.Status = SiloStatus.ShuttingDown;
        Assert.True(await Table(1).UpdateRowAsync(entry, etag, before.Version.Next()));
        var after = await Table(2).ReadRowAsync(entry.SiloAddress);
        Assert.Equal(SiloStatus.ShuttingDown, Assert.Single(after.Members).Item1.Status);
        Assert.Equal(before.Version.Version + 1, after.Version.Version);
        Assert.False(await Table(0).UpdateRowAsync(entry, etag, after.Version.Next()), "the row has changed");
        Assert.False(
            await Table(0).UpdateRowAsync(entry, after.Members[0].Item2, before.Version.Next()), "the version is old");
        Assert.False(await Table(0).UpdateRowAsync(NewSilo(), etag, after.Version.Next()), "the silo has no row");
        Assert.Equal(after.Version, (await Table(1).ReadAllAsync()).Version);
    }

    [Fact]
    public async Task Of_concurrent_updates_with_the_same_version_one_succeeds()
    {
        var entry = NewSilo();
        await InsertAsync(entry);
        var data = await Table(0).ReadAllAsync();
        var results = await Task.WhenAll(Enumerable.Range(0, 12).Select(
            i => Table(i % 3).UpdateRowAsync(entry, data.Members[0].Item2, data.Version.Next())));
        Assert.Single(results, static updated => updated);
    }

    [Fact]
    public async Task A_heartbeat_changes_the_time_only()
    {
        var entry = NewSilo();
        await InsertAsync(entry);
        var before = await Table(0).ReadAllAsync();
        var heartbeat = new MembershipEntry { SiloAddress = entry.SiloAddress, IAmAliveTime = Start.AddHours(1) };
        await Table(1).UpdateIAmAliveAsync(heartbeat);
        var after = await Table(2).ReadAllAsync();
        Assert.Equal(before.Version, after.Version);
        Assert.Equal(before.Members[0].Item2, after.Members[0].Item2);
        Assert.Equal(Start.AddHours(1), after.Members[0].Item1.IAmAliveTime);
        Assert.Equal(SiloStatus.Active, after.Members[0].Item1.Status);
        Assert.True(await Table(0).UpdateRowAsync(entry, before.Members[0].Item2, before.Version.Next()));
        Assert.Equal(Start.AddHours(1), (await Table(0).ReadAllAsync()).Members[0].Item1.IAmAliveTime);
    }

    [Fact]
    public async Task A_silo_without_a_row_has_no_heartbeat()
    {
        await Assert.ThrowsAsync<SynodException>(() => Table(0).UpdateIAmAliveAsync(NewSilo()));
        Assert.Empty((await _cluster.Client.Keys.ListAsync(KeyRange.All)).Entries);
    }

    [Fact]
    public async Task Clusters_with_different_ids_do_not_see_each_other()
    {
        var (entry, other) = (NewSilo(), NewSilo());
        await InsertAsync(entry);
        var inside = Table(0, "shop/alive"); // Its name must not reach into the keys of "shop".
        Assert.Empty((await inside.ReadAllAsync()).Members);
        Assert.True(await inside.InsertRowAsync(other, new TableVersion(1, "0")));
        Assert.Equal(entry.SiloAddress, Assert.Single((await Table(0).ReadAllAsync()).Members).Item1.SiloAddress);
        await Table(0).DeleteMembershipTableEntriesAsync("shop");
        Assert.Empty((await Table(0).ReadAllAsync()).Members);
        Assert.Equal(other.SiloAddress, Assert.Single((await inside.ReadAllAsync()).Members).Item1.SiloAddress);
    }

    [Fact]
    public async Task Cleanup_removes_dead_silos_without_a_recent_update()
    {
        var (dead, recent, alive) = (NewSilo(SiloStatus.Dead), NewSilo(SiloStatus.Dead), NewSilo());
        recent.AddSuspector(alive.SiloAddress, Start.AddDays(8));
        await InsertAsync(dead, recent, alive);
        await Table(0).UpdateIAmAliveAsync(dead);
        await Table(1).CleanupDefunctSiloEntriesAsync(Start);
        Assert.Equal(3, (await Table(0).ReadAllAsync()).Members.Count);
        await Table(1).CleanupDefunctSiloEntriesAsync(Start.AddDays(7));
        var left = (await Table(0).ReadAllAsync()).Members.Select(static row => row.Item1.SiloAddress);
        Assert.Equal([recent.SiloAddress, alive.SiloAddress], left.Order());
        var keys = await _cluster.Client.Keys.ListAsync(KeyRange.All);
        Assert.DoesNotContain(
            keys.Entries, entry => entry.Key.Contains(dead.SiloAddress.ToParsableString(), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Gateways_are_the_active_silos_that_accept_clients()
    {
        var (gateway, closed) = (NewSilo(), NewSilo());
        closed.ProxyPort = 0;
        await InsertAsync(gateway, closed, NewSilo(SiloStatus.Dead));
        var list = new GatewayList(Table(1), TimeSpan.FromMinutes(1));
        await list.InitializeGatewayListProvider();
        var uri = Assert.Single(await list.GetGateways());
        Assert.Equal(("127.0.0.1", 30000), (uri.Host, uri.Port));
    }

    [Fact]
    public async Task A_silo_waits_for_a_majority_when_it_starts()
    {
        await _cluster.StopAsync(1);
        await _cluster.StopAsync(2);
        var starting = Table(0).InitializeMembershipTableAsync(true);
        Assert.False(starting.IsCompleted);
        await _cluster.RestartAsync(1);
        await starting;
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_silo_that_stops_after_the_majority_does_not_wait_for_it()
    {
        using var stopping = new CancellationTokenSource();
        var entry = NewSilo();
        var table = Table(0, self: entry.SiloAddress, stopping: stopping.Token);
        await InsertAsync(entry);
        var data = await table.ReadAllAsync();
        await _cluster.StopAsync(1);
        await _cluster.StopAsync(2);
        await Assert.ThrowsAsync<SynodException>(() => table.ReadAllAsync());
        await stopping.CancelAsync();
        Assert.Equal(data.Version, (await table.ReadAllAsync()).Version);
        entry.Status = SiloStatus.Dead;
        Assert.True(await table.UpdateRowAsync(entry, data.Members[0].Item2, data.Version.Next()));
        await Assert.ThrowsAsync<SynodException>(
            () => table.UpdateRowAsync(NewSilo(SiloStatus.Dead), "1", data.Version.Next())); // Another silo.
    }

    private async Task InsertAsync(params MembershipEntry[] entries)
    {
        foreach (var entry in entries)
        {
            var version = (await Table(0).ReadAllAsync()).Version.Next();
            Assert.True(await Table(0).InsertRowAsync(entry, version));
        }
    }

    private MembershipTable Table(
        int node, string clusterId = "shop", SiloAddress? self = null, CancellationToken stopping = default) => new(
        _cluster.Nodes[node].Client, new TableKeys("orleans/", clusterId), StartTimeout,
        NullLogger<MembershipTable>.Instance, self, stopping);

    private MembershipEntry NewSilo(SiloStatus status = SiloStatus.Active) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, 11000 + _silos, ++_silos),
        Status = status,
        ProxyPort = 30000,
        HostName = "host",
        SiloName = $"silo{_silos}",
        StartTime = Start,
        IAmAliveTime = Start.AddMinutes(1),
    };
}
