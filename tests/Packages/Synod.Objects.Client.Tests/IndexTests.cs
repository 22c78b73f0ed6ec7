namespace Synod.Objects.Client.Tests;

public sealed class IndexTests
{
    private const int Many = 1000;

    private readonly TestDatabase _database = new();

    private enum Status
    {
        Open,
        Shipped,
    }

    private sealed class Shop
    {
        public PersistentSet<Order> Orders { get; } = new();

        public Ref<Order>? Last { get; set; }
    }

    private sealed class Order
    {
        [Indexed]
        public string? City { get; set; }

        [Indexed]
        public decimal Total { get; set; }

        [Indexed]
        public Status Status { get; set; }

        public int Number { get; set; }
    }

    /// <summary>The class before its properties had indexes.</summary>
    private sealed class OldShop
    {
        public PersistentSet<OldOrder> Orders { get; } = new();
    }

    private sealed class OldOrder
    {
        public string? City { get; set; }
    }

    private async Task<ObjectStore<Shop>> OpenAsync()
    {
        var store = _database.Open<Shop>();
        await store.WriteAsync(async shop =>
        {
            for (var i = 0; i < Many; i++)
            {
                var order = new Order { Number = i, City = i % 100 == 0 ? null : $"city {i % 100}", Total = i };
                Assert.True(await shop.Orders.AddAsync(order));
                shop.Last = order;
            }
        });
        return store;
    }

    private static ValueTask<int[]> NumbersAsync(IAsyncEnumerable<Order> orders) =>
        orders.Select(static order => order.Number).Order().ToArrayAsync();

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_query_loads_only_the_objects_that_match()
    {
        var store = await OpenAsync();
        var city = "city 42";
        Assert.InRange(
            await _database.LoadsOfAsync(() => store.ReadAsync(async shop => Assert.Equal(
                Enumerable.Range(0, 10).Select(static each => (100 * each) + 42),
                await NumbersAsync(shop.Orders.Where(order => order.City == city))))),
            10, 16);
        Assert.InRange(
            await _database.LoadsOfAsync(() => store.ReadAsync(async shop => Assert.Equal(
                new[] { 996, 998 },
                await NumbersAsync(shop.Orders.Where(order => 995 < order.Total && order.Number % 2 == 0))))),
            4, 10);
        await store.ReadAsync(async shop =>
        {
            Assert.Equal(
                Enumerable.Range(10, 11),
                await NumbersAsync(shop.Orders.Where(order => order.Total >= 10 && order.Total <= 20)));
            Assert.Equal(10, (await NumbersAsync(shop.Orders.Where(order => order.City == null))).Length);
            Assert.Equal(Many, (await NumbersAsync(shop.Orders.Where(order => order.Status == Status.Open))).Length);
            Assert.Empty(await NumbersAsync(shop.Orders.Where(order => order.Status == Status.Shipped)));
            Assert.Equal(Many, await shop.Orders.CountAsync());
        });
    }

    [Fact]
    public async Task An_index_fits_the_objects_however_they_are_changed()
    {
        var store = await OpenAsync();
        await store.WriteAsync(async shop =>
        {
            (await shop.Last!.LoadAsync()).City = "Rome"; // Not through the set.
            Assert.Equal(new[] { Many - 1 }, await NumbersAsync(shop.Orders.Where(order => order.City == "Rome")));
            var added = new Order { Number = Many, City = "Oslo" };
            await shop.Orders.AddAsync(added);
            Assert.False(await shop.Orders.AddAsync(added));
            added.City = "Rome";
        });
        await store.ReadAsync(async shop =>
        {
            Assert.Equal(
                new[] { Many - 1, Many }, await NumbersAsync(shop.Orders.Where(order => order.City == "Rome")));
            Assert.Empty(await NumbersAsync(shop.Orders.Where(order => order.City == "Oslo")));
            Assert.Equal(9, (await NumbersAsync(shop.Orders.Where(order => order.City == "city 99"))).Length);
        });
        await store.WriteAsync(async shop =>
        {
            var last = await shop.Last!.LoadAsync();
            Assert.True(shop.Orders.Contains(last));
            Assert.True(await shop.Orders.RemoveAsync(last));
            Assert.False(await shop.Orders.RemoveAsync(last));
            last.City = "Bonn"; // The object exists, but is not in the set.
        });
        await store.ReadAsync(async shop =>
        {
            Assert.Equal(new[] { Many }, await NumbersAsync(shop.Orders.Where(order => order.City == "Rome")));
            Assert.Empty(await NumbersAsync(shop.Orders.Where(order => order.City == "Bonn")));
            Assert.Equal(Many, await shop.Orders.CountAsync());
        });
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_index_can_be_added_later()
    {
        await _database.Open<OldShop>().WriteAsync(async shop =>
        {
            for (var i = 0; i < Many; i++)
            {
                await shop.Orders.AddAsync(new OldOrder { City = $"city {i}" });
            }
        });
        var store = _database.Open<Shop>();
        Task<int> FindAsync() => _database.LoadsOfAsync(() => store.ReadAsync(
            async shop => Assert.Single(await NumbersAsync(shop.Orders.Where(order => order.City == "city 5")))));
        Assert.True(await FindAsync() > Many);
        await store.WriteAsync(shop => shop.Orders.RebuildIndexesAsync());
        Assert.InRange(await FindAsync(), 3, 8);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task New_indexes_contain_an_object_that_is_added_while_they_are_built(bool isAddedFirst)
    {
        await using var store = _database.Open<Shop>();
        static Task AddAsync(Shop shop) => shop.Orders.AddAsync(new Order { City = "Oslo" });
        static Task RebuildAsync(Shop shop) => shop.Orders.RebuildIndexesAsync();
        await store.WriteAsync(AddAsync);
        var runs = 0;
        await store.WriteAsync(async shop =>
        {
            await (isAddedFirst ? RebuildAsync(shop) : AddAsync(shop));
            if (runs++ == 0)
            {
                await store.WriteAsync(other => isAddedFirst ? AddAsync(other) : RebuildAsync(other));
            }
        });
        Assert.Equal(
            2, await store.ReadAsync(async shop => await shop.Orders.Where(o => o.City == "Oslo").CountAsync()));
    }

    [Fact]
    public async Task A_value_that_an_earlier_part_of_the_condition_guards_does_not_fail_the_query()
    {
        var store = _database.Open<Shop>();
        await store.WriteAsync(shop => shop.Orders.AddAsync(new Order()));
        decimal? total = null;
        Assert.Empty(await store.ReadAsync(async shop =>
            await shop.Orders.Where(order => total.HasValue && order.Total == total.Value).ToListAsync()));
    }
}
