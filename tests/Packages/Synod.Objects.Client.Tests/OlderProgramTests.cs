namespace Synod.Objects.Client.Tests;

/// <summary>A program whose class lacks an index shares a database with one that uses the index.</summary>
public sealed class OlderProgramTests
{
    private readonly TestDatabase _database = new();

    [Theory]
    [InlineData("change", 0, 1)]
    [InlineData("add", 1, 1)]
    [InlineData("remove", 0, 0)]
    public async Task A_query_sees_the_changes_of_a_program_that_does_not_know_its_index(
        string step, int oslo, int rome)
    {
        var newer = _database.Open<Shop<IndexedOrder>>();
        await newer.WriteAsync(shop => shop.Orders.AddAsync(new IndexedOrder { City = "Oslo" }));
        await _database.Open<Shop<Order>>().WriteAsync(async shop =>
        {
            var order = await shop.Orders.SingleAsync();
            order.City = step == "change" ? "Rome" : order.City;
            await (step == "add" ? shop.Orders.AddAsync(new Order { City = "Rome" })
                : step == "remove" ? shop.Orders.RemoveAsync(order)
                : Task.CompletedTask);
        });
        Assert.Equal((oslo, rome), (await CountAsync("Oslo"), await CountAsync("Rome")));

        Task<int> CountAsync(string city) =>
            newer.ReadAsync(async shop => await shop.Orders.Where(order => order.City == city).CountAsync());
    }

    private sealed class Shop<T>
        where T : class
    {
        public PersistentSet<T> Orders { get; } = new();
    }

    private sealed class Order
    {
        public string City { get; set; } = "";
    }

    private sealed class IndexedOrder
    {
        [Indexed]
        public string City { get; set; } = "";
    }
}
