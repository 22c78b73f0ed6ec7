using Synod.Client;

namespace Synod.EndToEnd.Tests;

/// <summary><c>Synod.Client</c> with servers in processes of their own: a cluster of Synod, and a real etcd.</summary>
public sealed class ApplicationClientTests(ITestOutputHelper output)
{
    private static CancellationToken Deadline => new CancellationTokenSource(TestCluster.Patience).Token;

    [Fact]
    public async Task Everything_works_with_a_cluster_of_Synod_while_its_nodes_are_killed()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        await using var synod = new SynodClient(cluster.Endpoints);
        await using var held = await synod.Locks.AcquireAsync("job", Deadline);
        for (var i = 0; i < 3; i++)
        {
            await cluster.Nodes[i].KillAsync();
            while (await Record.ExceptionAsync(() => synod.Keys.PutAsync("after the kill", "", Deadline))
                is { } failure)
            {
                // The node may have had the change when it was killed.
                Assert.True(failure is SynodException { IsOutcomeUnknown: true }, failure.ToString());
            }
            await UseAsync(synod, $"round{i}/", cluster.Endpoints);
            cluster.Nodes[i].Start();
            await cluster.WaitUntilServingAsync(cluster.Nodes[i]);
        }
        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Everything_works_with_a_real_etcd()
    {
        await using var etcd = await EtcdUnderTest.StartAsync();
        await using var synod = new SynodClient(etcd.Url);
        await UseAsync(synod, "", etcd.Url);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(200)]
    public async Task Ranges_leave_locks_alone_in_a_real_etcd(int locks)
    {
        await using var etcd = await EtcdUnderTest.StartAsync();
        await using var synod = new SynodClient(etcd.Url);
        var range = KeyRange.Prefix("orders/");
        var names = Enumerable.Range(0, locks).Select(static number => $"orders/{number}").ToList();
        var held = await Task.WhenAll(names.Select(name => synod.Locks.AcquireAsync(name, Deadline)));
        await Task.WhenAll(names.Select(name => synod.Keys.PutAsync(name, "", Deadline)));
        Assert.Equal(locks, (await synod.Keys.ListAsync(range, Deadline)).Entries.Count);

        var deleted = await synod.Keys.DeleteAsync(range, Deadline);

        Assert.Empty((await synod.Keys.ListAsync(range, Deadline)).Entries);
        Assert.Equal(locks, (await synod.Keys.ListAsync(range.WithLocks(), Deadline)).Entries.Count);
        await held[0].DisposeAsync();
        await synod.Keys.PutAsync("orders/new", "", Deadline);
        var next = await synod.Keys.WatchAsync(range, deleted.Revision + 1, Deadline).FirstAsync();
        Assert.Equal("orders/new", next.Key);
    }

    private static async Task UseAsync(SynodClient synod, string prefix, string endpoints)
    {
        var created = Assert.IsType<Done>(await synod.Keys.CompareAndSetAsync(prefix + "key", 0, "1", Deadline));
        Assert.IsType<NotDone>(await synod.Keys.CompareAndSetAsync(prefix + "key", 0, "2", Deadline));
        var change = new KeyTransaction()
            .IfValue(prefix + "key", "1").Delete(prefix + "key").Put(prefix + "other", "3");
        (await synod.Keys.CommitAsync(change, Deadline)).EnsureDone();
        var seen = new List<string>();
        await foreach (var each in synod.Keys.WatchAsync(KeyRange.Prefix(prefix), created.Revision, Deadline))
        {
            seen.Add($"{each.Key[prefix.Length..]}={each.Entry?.Value}");
            if (seen.Count == 3)
            {
                break;
            }
        }
        Assert.Equal(["key=1", "key=", "other=3"], [seen[0], .. seen[1..].Order(StringComparer.Ordinal)]);

        // A candidate of etcd's own tool waits for the same lock.
        var held = await synod.Locks.AcquireAsync(prefix + "lock", Deadline);
        var other = RunningCommand.EtcdctlAsync(endpoints, "lock", prefix + "lock", "echo", "locked");
        var queue = KeyRange.Prefix(prefix + "lock/").WithLocks();
        while ((await synod.Keys.ListAsync(queue, Deadline)).Entries.Count < 2)
        {
            Assert.False(other.IsCompleted);
        }
        await held.DisposeAsync();
        Assert.Contains("locked", (await other).Everything, StringComparison.Ordinal);

        await using (var leadership = await synod.Elections.CampaignAsync(prefix + "leader", "me", Deadline))
        {
            Assert.Equal("me", (await synod.Elections.GetLeaderAsync(prefix + "leader", Deadline))!.Value.ToString());
        }
        await using (var lease = await synod.Leases.GrantAsync(TimeSpan.FromSeconds(30), Deadline))
        {
            (await synod.Keys.PutAsync(prefix + "leased", "", lease, Deadline)).EnsureDone();
        }
        Assert.Null(await synod.Keys.GetAsync(prefix + "leased", Deadline));
    }
}
