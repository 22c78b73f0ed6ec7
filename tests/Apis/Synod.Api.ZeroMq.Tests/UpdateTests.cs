using Synod.Client.ZeroMq;
using Synod.KeyValue.Commands;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>What a subscriber gets.</summary>
public sealed class UpdateTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    [Fact]
    public async Task Each_revision_is_one_message_that_names_the_previous_one()
    {
        await using var client = server.Client();
        using var subscriber = await RawClient.ConnectAsync(server, "SUB");
        var start = await client.PutAsync("u/0", "before");
        await client.PutAsync("elsewhere", "x");
        await client.PutAsync("u/1", "a");
        await client.CallAsync("txn", ["put", "u/2", "b", "", "put", "other", "x", "", "delete", "u/1"]);
        await subscriber.SubscribeAsync($"{start} u/");
        Assert.Equal(Frames($"{start} u/", start, start), await subscriber.ReceiveAsync());
        Assert.Equal(Frames($"{start} u/", start, start + 2, "put", "u/1", "a"), await subscriber.NextChangeAsync());
        Assert.Equal(
            Frames($"{start} u/", start + 2, start + 3, "put", "u/2", "b", "delete", "u/1", ""),
            await subscriber.NextChangeAsync());
        // Heartbeats follow the store, also if it changes elsewhere.
        var later = await client.PutAsync("elsewhere", "y");
        var reached = start + 3;
        while (reached < later)
        {
            var heartbeat = await subscriber.ReceiveAsync();
            Assert.Equal(Frames($"{start} u/", reached, heartbeat[2]), heartbeat);
            reached = long.Parse(heartbeat[2], System.Globalization.CultureInfo.InvariantCulture);
        }
    }

    [Fact]
    public async Task A_client_whose_history_is_gone_sees_a_gap()
    {
        await using var client = server.Client();
        var start = await client.PutAsync("gone/1", "a");
        await client.PutAsync("gone/1", "b");
        var last = await client.PutAsync("gone/1", "c");
        await server.ChangeAsync(writer => writer.Compact(last));
        using var subscriber = await RawClient.ConnectAsync(server, "SUB");
        await subscriber.SubscribeAsync($"{start} gone/");
        Assert.Equal(Frames($"{start} gone/", last, last, "lost"), (await subscriber.NextChangeAsync())[..4]);
    }

    /// <summary>The cluster was restored from an older backup, or is another one.</summary>
    [Fact]
    public async Task A_client_that_is_ahead_of_the_cluster_sees_a_gap()
    {
        await using var client = server.Client();
        var last = await client.PutAsync("ahead/1", "a");
        using var subscriber = await RawClient.ConnectAsync(server, "SUB");
        await subscriber.SubscribeAsync($"{last + 1_000_000} ahead/");
        Assert.Equal("lost", (await subscriber.NextChangeAsync())[3]);
    }

    [Fact]
    public async Task A_revision_that_the_cluster_has_reached_counts_only_with_its_origin()
    {
        await using var client = server.Client();
        var (origin, first) = ((long)(await client.CallAsync("origin", []))[0], await client.PutAsync("wiped/1", "a"));
        await client.PutAsync("wiped/1", "b");
        foreach (var (named, change) in new[] { (origin, "put"), (origin ^ 1, "lost") })
        {
            using var subscriber = await RawClient.ConnectAsync(server, "SUB");
            await subscriber.SubscribeAsync($"{first}@{named} wiped/");
            Assert.Equal(change, (await subscriber.NextChangeAsync())[3]);
        }
    }

    [Fact]
    public async Task A_subscription_without_a_revision_begins_now_and_can_end()
    {
        await using var client = server.Client();
        using var subscriber = await RawClient.ConnectAsync(server, "SUB");
        var start = await client.PutAsync("now/1", "a");
        await subscriber.SubscribeAsync("0 now/");
        await subscriber.SubscribeAsync("0 end/");
        var begin = await subscriber.ReceiveAsync();
        Assert.True(long.Parse(begin[1], System.Globalization.CultureInfo.InvariantCulture) >= start);
        // A change before the first heartbeat of a subscription may not belong to it.
        while ((await subscriber.ReceiveAsync())[0] != "0 end/")
        {
        }
        await client.PutAsync("end/1", "b");
        Assert.Equal("0 end/", (await subscriber.NextChangeAsync())[0]);
        await subscriber.SendAsync(new Frame((byte[])[0, .. ((Frame)"0 end/").Bytes.Span]));
        await client.PutAsync("now/1", "c");
        Assert.Equal("0 now/", (await subscriber.NextChangeAsync())[0]);
        // The end of a subscription is carried out before one that follows it.
        await subscriber.SubscribeAsync("0 more/");
        while ((await subscriber.ReceiveAsync())[0] != "0 more/")
        {
        }
        await client.PutAsync("end/1", "d");
        await client.PutAsync("more/1", "e");
        Assert.Equal("0 more/", (await subscriber.NextChangeAsync())[0]);
    }

    /// <summary>
    /// The server has not reached the client's revision, so it asks the cluster. The client unsubscribes before the
    /// answer comes. The subscription would otherwise remain, even after the connection is closed.
    /// </summary>
    [Fact]
    public async Task A_subscription_that_ends_before_it_is_confirmed_does_not_begin()
    {
        await using var client = server.Client();
        using var subscriber = await RawClient.ConnectAsync(server, "SUB");
        var next = await client.PutAsync("early", "a") + 1;
        using (server.HoldApplied())
        {
            var chosen = server.Node.Status.ChosenUpTo;
            _ = server.ChangeAsync(writer => writer.Put(new PutOperation { Key = "early"u8, Value = "b"u8 }));
            while (server.Node.Status.ChosenUpTo == chosen)
            {
                await Task.Yield();
            }
            await subscriber.SubscribeAsync($"{next} early/");
            await subscriber.SendAsync(new Frame((byte[])[0, .. ((Frame)$"{next} early/").Bytes.Span]));
            await subscriber.SubscribeAsync("malformed"); // Its answer shows that the server has read the others.
            Assert.Equal("malformed", (await subscriber.ReceiveAsync())[0]);
        }
        await client.GetAsync("early"); // It is read after the confirmation.
        await subscriber.SubscribeAsync("0 more/");
        while ((await subscriber.ReceiveAsync())[0] != "0 more/")
        {
        }
        await client.PutAsync("early/1", "c");
        await client.PutAsync("more/1", "d");
        Assert.Equal("0 more/", (await subscriber.NextChangeAsync())[0]);
    }

    [Theory]
    [InlineData("config/")]
    [InlineData("")]
    [InlineData(" x")]
    [InlineData("-1 x")]
    [InlineData("99999999999999999999 x")]
    public async Task A_malformed_subscription_is_answered(string topic)
    {
        using var subscriber = await RawClient.ConnectAsync(server, "SUB");
        await subscriber.SubscribeAsync(topic);
        Assert.Equal([topic, "error"], (await subscriber.ReceiveAsync())[..2]);
    }

    [Fact]
    public async Task Too_many_subscriptions_are_answered()
    {
        using var subscriber = await RawClient.ConnectAsync(server, "SUB");
        for (var i = 0; i < 4; i++)
        {
            await subscriber.SubscribeAsync($"0 {i}");
        }
        string[] answer;
        do
        {
            answer = await subscriber.ReceiveAsync();
        }
        while (answer[1] != "error");
        Assert.Equal("0 3", answer[0]);
    }

    /// <summary>It reads nothing while more bytes are written than the server keeps for it.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_slow_subscriber_gets_every_change_when_it_reads_again()
    {
        const int Changes = 200;
        await using var client = server.Client();
        using var subscriber = await RawClient.ConnectAsync(server, "SUB");
        var start = await client.PutAsync("slow", "start");
        await subscriber.SubscribeAsync($"{start} slow");
        for (var i = 0; i < Changes; i++)
        {
            await client.PutAsync("slow", $"{i} {new string('x', 20_000)}");
        }
        for (var i = 0; i < Changes; i++)
        {
            var change = await subscriber.NextChangeAsync();
            Assert.StartsWith($"{i} ", change[5], StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_client_library_follows_a_subtree()
    {
        await using var client = server.Client();
        await client.PutAsync("follow/a", "1");
        using var deadline = new CancellationTokenSource(RawClient.Patience);
        await using var updates = client.FollowAsync("follow/", deadline.Token).GetAsyncEnumerator();
        Assert.Equal(("follow/a", "1"), await NextAsync());
        await using var writer = server.Client();
        await writer.PutAsync("follow/b", "2");
        await writer.PutAsync("unfollowed", "2");
        await writer.DeleteAsync("follow/a");
        Assert.Equal(("follow/b", "2"), await NextAsync());
        Assert.Equal(("follow/a", null), await NextAsync());

        async Task<(string, string?)> NextAsync()
        {
            Assert.True(await updates.MoveNextAsync());
            return (updates.Current.Key.ToString(), updates.Current.Value?.ToString());
        }
    }

    private static string[] Frames(params Frame[] frames) => [.. frames.Select(frame => frame.ToString())];
}
