// page: object-database
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod;
using Synod.Objects.Client;

var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Error);
var member = builder.Services.AddSynodMember(options =>
{
    options.DataDirectory = "shop.synod";
    options.Alone = true;
});
member.AddObjectStore<Shop>("shop");
using var host = builder.Build();
await host.StartAsync();

// With servers, you need no host: ObjectStore.Connect<Shop>("zeo://10.0.0.1:8100,10.0.0.2:8100")
var store = host.Services.GetRequiredService<ObjectStore<Shop>>();

// A transaction: everything that it changes is stored, or nothing.
await store.WriteAsync(async shop =>
{
    var ada = new Customer { Name = "Ada", City = "London" };
    await shop.Customers.AddAsync(ada);
    await shop.Orders.SetAsync(1, new Order { Customer = ada, Total = 100 });
    await shop.Orders.SetAsync(2, new Order { Customer = ada, Total = 250 });
});

// Change the objects. There is no call to save them.
await store.WriteAsync(async shop =>
{
    var order = await shop.Orders.GetAsync(1);
    order!.Total -= 10;
    var customer = await order.Customer.LoadAsync();
    customer.City = "Paris";
});

// All reads of a transaction see the same moment. Only the objects that are used are loaded.
await store.ReadAsync(async shop =>
{
    await foreach (var customer in shop.Customers.Where(customer => customer.City == "Paris"))
    {
        Console.WriteLine($"{customer.Name} lives in {customer.City}.");
    }
    await foreach (var (number, order) in shop.Orders.Range(1, 1000))
    {
        Console.WriteLine($"Order {number}: {order.Total}");
    }
});

await host.StopAsync();

// The root of the database. Everything that it refers to is stored.
internal sealed class Shop
{
    public PersistentSet<Customer> Customers { get; } = new();

    public PersistentMap<int, Order> Orders { get; } = new();
}

internal sealed class Customer
{
    public required string Name { get; init; }

    [Indexed]
    public required string City { get; set; }
}

internal sealed class Order
{
    public required Ref<Customer> Customer { get; init; }

    public decimal Total { get; set; }
}
// end of page
