using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests.Recipes;

/// <summary>The outbox and the paging of docs/dotnet/recipes-in-csharp.md.</summary>
public sealed class StateRecipeTests
{
    [Fact]
    public async Task A_message_stays_in_the_outbox_until_it_is_sent()
    {
        var mailer = new MailerThatFailsOnce();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        // page: outbox-services
        builder.Services.AddSynodMember().AddStateMachine<Shop>("shop");
        builder.Services.AddLeaderElected<OutboxSender>("outbox");
        // end of page
        builder.Services.AddSingleton<IMailer>(mailer).UseSynodTestCluster();
        using var host = builder.Build();
        await host.StartAsync(Waiting.Deadline);
        var shop = host.Services.GetRequiredService<Replicated<Shop>>();

        Assert.True(await shop.ExecuteAsync(new PlaceOrder("1", new Order("ann", "pen"))));
        Assert.False(await shop.ExecuteAsync(new PlaceOrder("1", new Order("ann", "ink"))));
        await Waiting.UntilAsync(() => shop.ReadAsync(state => state.Outbox.Count == 0));
        await host.StopAsync(Waiting.Deadline);

        Assert.Equal(["ann has ordered: pen", "ann has ordered: pen"], mailer.Attempts);
    }

    [Fact]
    public async Task The_pages_have_each_order_of_the_customer_once()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1, node => node.AddStateMachine<Shop>("shop"));
        var shop = cluster.Nodes[0].StateMachine<Shop>("shop");
        var ids = Enumerable.Range(10, 25).Select(number => $"{number}").ToList();
        await Task.WhenAll(ids.Select(id => shop.ExecuteAsync(new PlaceOrder(id, new Order("ann", "pen")))));
        await shop.ExecuteAsync(new PlaceOrder("99", new Order("bob", "pen")));

        var first = await OrdersOfAsync(shop, "ann", null, Waiting.Deadline);
        await shop.ExecuteAsync(new PlaceOrder("01", new Order("ann", "ink")));
        var second = await OrdersOfAsync(shop, "ann", first.Next, Waiting.Deadline);

        Assert.Equal(ids, first.Rows.Concat(second.Rows).Select(row => row.Key));
        Assert.Null(second.Next);
    }

    // page: paging
    private static Task<RangePage<Order>> OrdersOfAsync(
        Replicated<Shop> shop, string customer, string? cursor, CancellationToken ct) =>
        shop.ReadAsync(state => state.ByCustomer.Find(customer).Page(20, cursor), ct);
    // end of page

    private sealed class MailerThatFailsOnce : IMailer
    {
        public ConcurrentQueue<string> Attempts { get; } = new();

        public Task SendAsync(string id, string text, CancellationToken ct)
        {
            Attempts.Enqueue(text);
            return Attempts.Count == 1 ? throw new IOException("The mail server is down.") : Task.CompletedTask;
        }
    }
}
