using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Tests;

/// <summary>A member that refuses long writes. The tests count nodes and events, and read no clock.</summary>
[Trait("Category", "System")]
public sealed class LongWriteTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Checklist("30")]
    public async Task A_session_gets_a_limited_number_of_ephemeral_nodes_also_in_a_pipeline(bool refuses)
    {
        await using var server = await StartAsync(refuses);
        using var client = await server.OpenAsync();
        var deep = string.Concat(Enumerable.Repeat("/d", 200));
        await client.RunAsync([.. Enumerable.Range(1, 200).Select(depth => Call.Create(deep[..(2 * depth)]))]);
        var heavy = Call.Create($"{deep}/e", CreateMode.Ephemeral);
        var light = LongWrites.EphemeralsMax - NodeTable.WeightOf(System.Text.Encoding.UTF8.GetBytes($"{deep}/e"));
        Assert.Equal(LongWrites.EphemeralsMax - 3, light);
        var create = Call.Create("/e", CreateMode.EphemeralSequential);

        await client.SendAsync(
            Repeat(create, 10_000), Repeat(create, 10_000), Repeat(create, light - 20_000), heavy, create,
            Call.Create("/p"));
        ErrorCode[] expected =
            [default, default, default, default, refuses ? ErrorCode.BadArguments : default, default];
        foreach (var error in expected)
        {
            Assert.Equal(error, (await client.ReceiveAsync())!.Error);
        }
        Assert.Equal(light + (refuses ? 1 : 2), server.Api.Store.Service.State.Nodes.Ephemerals);
        await (refuses ? server.WaitForLineAsync("more than 30000 ephemeral nodes") : Task.CompletedTask);
        await client.RunAsync(Call.Delete($"{deep}/e"), create, new Call(OpCode.CloseSession));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Checklist("30")]
    public async Task A_multi_with_too_many_parts_or_events_changes_nothing(bool refuses)
    {
        const int Watchers = 20;
        const int Parts = LongWrites.EventsMax / Watchers;
        await using var server = await StartAsync(refuses);
        using var writer = await server.OpenAsync();
        await writer.RunAsync(Call.Create("/w"), Call.Create("/w/x"), Call.Create("/quiet"));
        var watchers = await Task.WhenAll(Enumerable.Range(0, Watchers).Select(_ => server.OpenAsync()));
        await Task.WhenAll(watchers.Select(static (each, number) => each.RunAsync(
            Call.Get("/w/x", watch: true), new Call(OpCode.AddWatch, number % 2 == 0 ? "/w/x" : "/", number % 2))));
        await AssertLimitAsync("/w/x", Parts);
        foreach (var watcher in watchers)
        {
            await watcher.RunAsync(Call.Exists("/w")); // It is still connected.
            watcher.Dispose();
        }
        await ServerUnderTest.UntilAsync(() => Task.FromResult(server.Api.Store.Service.Watches.Count == 0));
        await AssertLimitAsync("/quiet", LongWrites.PartsMax);

        async Task AssertLimitAsync(string path, int parts)
        {
            var error = await writer.ErrorAsync(Repeat(Call.Set(path, ""), parts + 1));
            Assert.Equal(refuses ? ErrorCode.BadArguments : ErrorCode.Ok, error);
            var reply = await writer.RunAsync(Repeat(Call.Set(path, ""), refuses ? parts : 1), Call.Exists(path));
            Assert.Equal(refuses ? parts : parts + 2, reply.Stat.Version);
        }
    }

    private static Call Repeat(Call part, int count) => Call.Multi([.. Enumerable.Repeat(part, count)]);

    private static async Task<ServerUnderTest> StartAsync(bool refuses)
    {
        var server = new ServerUnderTest
        {
            Settings = new() { RefusesLongWrites = refuses, SessionTimeoutMax = TimeSpan.FromMinutes(10) },
        };
        await server.InitializeAsync();
        return server;
    }
}
