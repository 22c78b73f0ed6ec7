using Synod.Client.ZeroMq;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>Every connection breaks after some requests, and the client sends requests again.</summary>
[Trait("Category", "Slow")]
public sealed class BrokenConnectionTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>, IDisposable
{
    private const int Changes = 400;

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-relay-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Each_change_runs_once_and_each_follower_sees_it_once()
    {
        await using var requests = new FaultyRelay(server, Path.Combine(_directory, "requests"), 1, 2_000);
        await using var updates = new FaultyRelay(server, Path.Combine(_directory, "updates"), 2, 4_000);
        await using var writer = new ZeroMqClient(requests.Url);
        await using var reader = new ZeroMqClient(updates.Url);
        using var deadline = new CancellationTokenSource(2 * RawClient.Patience);
        await using var followed = reader.FollowAsync("broken/", deadline.Token).GetAsyncEnumerator();
        await writer.PutAsync("broken/n", "begin");
        Assert.True(await followed.MoveNextAsync());

        var writing = WriteAsync();
        for (var i = 0; i < Changes; i++)
        {
            Assert.True(await followed.MoveNextAsync());
            Assert.Equal(i.ToString(System.Globalization.CultureInfo.InvariantCulture), followed.Current.Value.ToString());
        }
        await writing;
        Assert.True(requests.Breaks > 10 && updates.Breaks > 5, $"{requests.Breaks} and {updates.Breaks} breaks");

        async Task WriteAsync()
        {
            var version = (await writer.GetAsync("broken/n"))!.Version;
            for (var i = 0; i < Changes; i++)
            {
                // If the change ran twice, the second time would be a conflict.
                version = (await writer.CompareAndSetAsync("broken/n", version, i))!.Value;
            }
        }
    }

    [Fact]
    public async Task A_lock_has_one_holder_at_a_time_and_its_tokens_grow()
    {
        const int Clients = 6;
        const int Rounds = 10;
        await using var relay = new FaultyRelay(server, Path.Combine(_directory, "locks"), 3, 3_000);
        var (holders, last, rounds) = (0, 0L, 0);
        await Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => WorkAsync())).WaitAsync(2 * RawClient.Patience);
        Assert.Equal(Clients * Rounds, rounds);
        Assert.True(relay.Breaks > 10, $"{relay.Breaks} breaks");

        async Task WorkAsync()
        {
            await using var client = new ZeroMqClient(relay.Url);
            for (var i = 0; i < Rounds; i++)
            {
                await using var held = await ZeroMqLock.AcquireAsync(client, "broken");
                Assert.Equal(1, Interlocked.Increment(ref holders));
                Assert.True(held.FencingToken > last, $"{held.FencingToken} after {last}");
                last = held.FencingToken;
                await client.GetAsync("broken");
                rounds++;
                Interlocked.Decrement(ref holders);
            }
        }
    }
}
