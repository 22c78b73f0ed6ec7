using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Synod.Client;
using Cart = Orleans.GrainState<System.Collections.Generic.List<string>>;

namespace Synod.Orleans.Tests;

/// <summary>What Orleans demands of a storage provider, also when answers are lost and requests come late.</summary>
public sealed class GrainStorageTests : IAsyncLifetime
{
    private const string Key = "g/user/ada/cart";

    private static readonly GrainId Ada = GrainId.Create("user", "ada");
    private static readonly ServiceProvider Services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    private SynodTestCluster _cluster = null!;
    private FaultyKeys _keys = null!;
    private GrainStorage _storage = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await SynodTestCluster.StartAsync(1, static node => node.RequestTimeout = TimeSpan.FromMinutes(1));
        _keys = new FaultyKeys(_cluster.Client.Keys);
        _storage = new GrainStorage(
            new RecordStore(_keys), "g/", new OrleansGrainStorageSerializer(Services.GetRequiredService<Serializer>()),
            Services.GetRequiredService<IActivatorProvider>());
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_change_counts_once_although_its_first_attempt_has_no_answer(bool arrives)
    {
        for (var write = 0; write < 4; write++)
        {
            _keys.Faults.Enqueue(arrives ? FaultyKeys.LoseAnswer : FaultyKeys.Delay);
            _keys.Faults.Enqueue(null);
        }
        var cart = await AddAsync(await AddAsync(await ReadAsync(), "pen"), "ink");
        Assert.Equivalent(cart, await ReadAsync(), strict: true);
        Assert.True(cart.RecordExists);

        await ClearAsync(cart);
        Assert.Empty(_keys.Faults);
        Assert.Equivalent(new Cart([]), cart, strict: true);
        Assert.Null(await _cluster.Client.Keys.GetAsync(Key));

        await _keys.DeliverCopiesAsync();
        Assert.False((await ReadAsync()).RecordExists);
        await AddAsync(cart, "cap");
        Assert.Equal(["cap"], (await ReadAsync()).State);
    }

    [Fact]
    public async Task A_stale_or_invented_etag_changes_nothing()
    {
        var cart = await AddAsync(await ReadAsync(), "pen");
        var stale = cart.ETag;
        await ClearAsync(cart);
        await AddAsync(cart, "pen");
        foreach (var etag in new[] { stale, null, "", "0", "*" })
        {
            await Assert.ThrowsAsync<InconsistentStateException>(() => AddAsync(new Cart([], etag), "ink"));
            await Assert.ThrowsAsync<InconsistentStateException>(() => ClearAsync(new Cart([], etag)));
        }
        Assert.Equivalent(cart, await ReadAsync(), strict: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_equal_change_of_another_activation_is_not_taken_for_the_own_one(bool clears)
    {
        Func<Cart, Task> change = clears ? ClearAsync : cart => AddAsync(cart, "ink");
        var own = await AddAsync(await ReadAsync(), "pen");
        _keys.Faults.Enqueue(async _ => await change(await ReadAsync()));
        Assert.Contains("is unknown", (await Assert.ThrowsAsync<OrleansException>(() => change(own))).Message);
    }

    [Fact]
    public async Task A_creation_with_an_unknown_outcome_does_not_happen_after_a_clear()
    {
        _keys.Faults.Enqueue(null);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            _keys.Faults.Enqueue(FaultyKeys.Delay);
        }
        var cart = await ReadAsync();
        await Assert.ThrowsAsync<OrleansException>(() => AddAsync(cart, "pen"));
        await ClearAsync(cart);
        await _keys.DeliverCopiesAsync();
        Assert.False((await ReadAsync()).RecordExists);
    }

    [Fact]
    public async Task The_late_end_of_a_clear_is_no_conflict_for_the_next_write()
    {
        var cart = await AddAsync(await ReadAsync(), "pen");
        _keys.RemovalFaults.Enqueue(remove =>
        {
            _keys.BeforeWrite = expected => expected > 0 ? remove() : Task.CompletedTask;
            return Task.CompletedTask;
        });
        await ClearAsync(cart);
        await AddAsync(cart, "ink");
        Assert.Equal(["ink"], (await ReadAsync()).State);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1_600_000)]
    [InlineData(5_000_000)]
    public async Task A_state_that_is_too_large_is_refused_and_the_old_one_stays(int length)
    {
        var cart = await AddAsync(await ReadAsync(), new string('x', 1_500_000));
        var error = await Assert.ThrowsAsync<OrleansException>(
            () => AddAsync(new Cart([], cart.ETag), new string('y', length)));
        Assert.Matches($"has not stored the [0-9]+ bytes of {Key}: .*large", error.Message);
        Assert.Equal(cart.ETag, (await ReadAsync()).ETag);
    }

    [Fact]
    public async Task Similar_ids_have_different_keys()
    {
        GrainId[] grains =
        [
            GrainId.Create("a/b", "c"), GrainId.Create("a", "b/c"), GrainId.Create("a", "b%2Fc"),
            new(Ada.Type, new IdSpan([0xfe])), new(Ada.Type, new IdSpan([0xff])),
        ];
        foreach (var grain in grains)
        {
            await _storage.WriteStateAsync("s", grain, new Cart([]));
        }
        Assert.Equal(
            ["g/a%2Fb/c/s", "g/a/b%252Fc/s", "g/a/b%2Fc/s", "g/user/%FE/s", "g/user/%FF/s"],
            (await _cluster.Client.Keys.ListAsync(KeyRange.All)).Entries.Select(static entry => entry.Key));
    }

    [Fact]
    public async Task A_foreign_value_is_neither_read_nor_replaced()
    {
        (await _cluster.Client.Keys.PutAsync(Key, "other")).EnsureDone();
        Assert.Contains(Key, (await Assert.ThrowsAsync<OrleansException>(ReadAsync)).Message);
        await Assert.ThrowsAsync<OrleansException>(() => AddAsync(new Cart([]), "pen"));
    }

    private async Task<Cart> ReadAsync()
    {
        var cart = new Cart(["left over"], "7");
        await _storage.ReadStateAsync("cart", Ada, cart);
        return cart;
    }

    private async Task<Cart> AddAsync(Cart cart, string item)
    {
        cart.State!.Add(item);
        await _storage.WriteStateAsync("cart", Ada, cart);
        return cart;
    }

    private Task ClearAsync(Cart cart) => _storage.ClearStateAsync("cart", Ada, cart);
}
