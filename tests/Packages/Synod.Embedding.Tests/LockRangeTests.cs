using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Locks among data: ranges leave them alone, and a lost one is an exception.</summary>
public sealed class LockRangeTests : IAsyncLifetime
{
    private static readonly KeyRange Orders = KeyRange.Prefix("orders/");

    private SynodTestCluster _cluster = null!;

    private SynodClient Client => _cluster.Client;

    private IKeys Keys => Client.Keys;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync(
        1, static options => options.RequestTimeout = TimeSpan.FromMinutes(1));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("prefix")]
    [InlineData("between")]
    [InlineData("all")]
    [InlineData("transaction")]
    public async Task A_range_lists_and_deletes_only_data(string kind)
    {
        var range = kind == "all" ? KeyRange.All : kind == "between" ? KeyRange.Between("o", "p") : Orders;
        await using var lease = await Client.Leases.GrantAsync(TimeSpan.FromMinutes(5));
        await using var held = await Client.Locks.AcquireAsync("orders/42");
        await using var leader = await Client.Elections.CampaignAsync("orders/leader", "n1");
        var barrier = Client.Barriers.ArriveAsync("orders/start", 2, Waiting.Deadline);
        var waiter = Client.Locks.AcquireAsync("orders/42", Waiting.Deadline);
        await Waiting.UntilAsync(async () => (await NamesAsync(Orders.WithLocks())).Length == 4);
        var locks = await NamesAsync(Orders.WithLocks());
        string[] leased = [$"orders/42/{lease.Id}", $"orders/43/{lease.Id:x}", $"orders/44/{lease.Id:x}-web"];
        string[] data = ["orders/42", "orders/42/line", "orders/45/0123456789abcdef-1", "orders/z"];
        await Task.WhenAll(data.Select(key => Keys.PutAsync(key, "")));
        await Task.WhenAll(leased.Select(key => Keys.PutAsync(key, "address", lease)));
        Assert.Equal(data.Concat(leased).Order(StringComparer.Ordinal), await NamesAsync(range));

        var done = kind == "transaction"
            ? (await Keys.CommitAsync(new KeyTransaction().IfHeld(held).IfExists("orders/z").Delete(range)))
                .EnsureDone()
            : await Keys.DeleteAsync(range);

        Assert.Equal(locks, await NamesAsync(Orders.WithLocks()));
        Assert.Equal(done.Revision, (await Keys.ListAsync(range)).Revision);
        await Task.WhenAll(barrier, Client.Barriers.ArriveAsync("orders/start", 2, Waiting.Deadline));
        await held.DisposeAsync();
        await (await waiter).DisposeAsync();
    }

    [Fact]
    public async Task Many_locks_stay_and_the_data_between_them_goes_in_one_revision()
    {
        var names = Enumerable.Range(0, 300).Select(static number => $"orders/{number}").ToList();
        await Task.WhenAll(names.Select(name => Client.Locks.AcquireAsync(name)));
        await Task.WhenAll(names.Select(name => Keys.PutAsync(name, "")));
        var before = (await Keys.ListAsync(Orders)).Revision;

        Assert.Equal(before + 1, (await Keys.DeleteAsync(Orders)).Revision);

        Assert.Empty(await NamesAsync(Orders));
        Assert.Equal(names.Count, (await NamesAsync(Orders.WithLocks())).Length);
    }

    [Fact]
    public async Task A_lock_that_is_taken_during_a_deletion_stays()
    {
        var locking = Task.WhenAll(Enumerable.Range(0, 4).Select(async worker =>
        {
            for (var round = 0; round < 25; round++)
            {
                await using var held = await Client.Locks.AcquireAsync($"orders/{worker % 3}", Waiting.Deadline);
                await Keys.CommitAsync(new KeyTransaction().IfHeld(held).Put($"orders/{worker}", ""));
            }
        }));
        while (!locking.IsCompleted)
        {
            await Keys.DeleteAsync(Orders);
        }
        await locking;
    }

    [Fact]
    public async Task A_condition_that_is_not_met_is_told_from_a_lock_in_the_range()
    {
        await using var held = await Client.Locks.AcquireAsync("orders/42");
        await Keys.PutAsync("orders/42", "open");

        var result = await Keys.CommitAsync(
            new KeyTransaction().IfHeld(held).IfMissing("other").IfValue("orders/42", "closed").Delete(Orders));

        var conflict = Assert.IsType<NotDone>(result);
        Assert.Equal("a condition was not met: orders/42", conflict.Reason);
        Assert.Equal((await Keys.ListAsync(Orders)).Entries, conflict.Current);
    }

    [Fact]
    public async Task A_lost_lock_throws_although_another_condition_fails_too()
    {
        await using var held = await Client.Locks.AcquireAsync("orders/42");
        await Keys.DeleteAsync(Orders.WithLocks());

        var lost = await Assert.ThrowsAsync<LockLostException>(
            () => Keys.CommitAsync(new KeyTransaction().IfExists("missing").IfHeld(held).Put("key", "")));

        Assert.Equal(("orders/42", false, true), (lost.Name, lost.IsOutcomeUnknown, held.Lost.IsCancellationRequested));
    }

    [Fact]
    public async Task A_watch_has_no_event_of_a_lock_even_if_the_lock_is_older()
    {
        const string Similar = "orders/1/0123456789abcdef-1";
        var older = await Client.Locks.AcquireAsync("orders/1");
        var from = (await Keys.PutAsync(Similar, "")).Revision + 1;
        await (await Client.Locks.AcquireAsync("orders/2")).DisposeAsync();
        await older.DisposeAsync();
        await Keys.DeleteAsync(Similar);
        await Keys.PutAsync("orders/3", "");

        var changes = await Keys.WatchAsync(Orders, from, Waiting.Deadline).Take(2).ToListAsync();

        Assert.Equal([Similar, "orders/3"], changes.Select(static change => change.Key));
    }

    [Fact]
    public async Task The_lock_of_another_client_stays_and_data_cannot_take_its_form()
    {
        await using var lease = await Client.Leases.GrantAsync(TimeSpan.FromMinutes(5));
        var key = $"orders/42/{lease.Id:x}";
        await Assert.ThrowsAsync<ArgumentException>(() => Keys.PutAsync(key, "", lease));
        await Assert.ThrowsAsync<ArgumentException>(() => Keys.PutAsync(key, "shared", lease));
        Assert.Throws<ArgumentException>(() => new KeyTransaction().Put($"{key}-1", "value", lease));
        await Keys.CommitAsync(new KeyTransaction().Put(KeyTransaction.PutOf(key, "", lease.Id)));

        await Keys.DeleteAsync(Orders);

        Assert.Empty(await NamesAsync(Orders));
        Assert.NotNull(await Keys.GetAsync(key));
    }

    private async Task<string[]> NamesAsync(KeyRange range) =>
        [.. (await Keys.ListAsync(range)).Entries.Select(static entry => entry.Key)];
}
