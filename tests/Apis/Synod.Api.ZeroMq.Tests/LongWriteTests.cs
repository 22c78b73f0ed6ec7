namespace Synod.Api.ZeroMq.Tests;

/// <summary>A node that refuses long writes.</summary>
public sealed class LongWriteTests : IAsyncLifetime
{
    private readonly ServerUnderTest _server = new() { RefusesLongWrites = true };

    public ValueTask InitializeAsync() => _server.InitializeAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    /// <summary>Each long key counts as 150 short ones.</summary>
    [Fact]
    [Checklist("30")]
    [Trait("Category", "Long")]
    public async Task A_full_lease_refuses_new_keys_but_not_the_retry_of_a_put_that_was_done()
    {
        using var client = await RawClient.ConnectAsync(_server);
        var session = (await client.AskAsync("open", "", 1))[2];
        var lease = (await client.AskAsync("grant", "", 2, 600))[2];
        var first = await client.AskAsync("put", session, 3, "first", "", lease);
        await client.AskAsync("delete", "", 4, "first");
        for (var i = 0; i < 500; i++)
        {
            Assert.Equal("done", (await client.AskAsync("put", "", 5, $"{i}".PadRight(149 * 512), "", lease))[1]);
        }
        var refusal = string.Join(' ', await client.AskAsync("put", "", 6, "more", "", lease));
        Assert.Matches("limit .*--refuse-long-writes", refusal);
        Assert.Equal("done", first[1]);
        Assert.Equal(first, await client.AskAsync("put", session, 3, "first", "", lease));
    }
}
