using Synod.Hosting.Serving;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Tests;

/// <summary>No request holds up the others. The tests count steps, and read no clock.</summary>
public sealed class WorstRequestTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    [Fact]
    [Checklist("30")]
    public async Task A_multi_of_20000_checks_reads_its_long_ACL_once()
    {
        using var client = await server.OpenAsync();
        await client.RunAsync(Call.Create("/checked", acl: LongAcl(0)));
        var checks = Call.Multi([.. Enumerable.Repeat(new Call(OpCode.Check, "/checked", -1), 20_000)]);
        var reply = await client.RunAsync(checks);
        Assert.Equal(ErrorCode.Ok, Frames.FailureOfParts(new JuteReader(reply.Body)).Error);
        var (steps, _) = await server.Api.Store.Service.Node.QueryAsync(
            linearizable: false, _ => server.Api.Store.Service.State.Work.Steps);
        Assert.InRange(steps, Acls.EntriesMax, 20 * Acls.EntriesMax);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public async Task A_multi_above_the_limit_is_refused_in_its_turn_and_the_session_goes_on()
    {
        using var client = await server.OpenAsync();
        var paths = Enumerable.Range(0, 16).Select(static number => $"/heavy{number}").ToList();
        await client.RunAsync([.. paths.Select(static (path, number) => Call.Create(path, acl: LongAcl(number)))]);
        await client.RunAsync([.. Enumerable.Range(0, 80).Select(static number => Call.Digest($"u{number}:secret"))]);
        Call[] heavy =
        [
            Call.Multi([.. paths.Select(static path => new Call(OpCode.Check, path, -1))]),
            Call.Multi([.. paths.Select(static path => Call.Get(path))]) with { Op = OpCode.MultiRead },
            Call.Multi([.. Enumerable.Repeat(Call.Set(paths[0], ""), 20_000)]),
            Call.Multi([.. paths.Select(static path => Call.Create($"{path}new", acl: LongAcl(0)))]),
        ];
        foreach (var call in heavy)
        {
            await client.SendAsync(Call.Set(paths[1], ""), call, Call.Exists(paths[0]));
            Assert.Equal(ErrorCode.Ok, (await client.ReceiveAsync())!.Error);
            Assert.Equal(ErrorCode.Marshalling, (await client.ReceiveAsync())!.Error);
            Assert.Equal(0, (await client.ReceiveAsync())!.Stat.Version);
        }
        await server.WaitForLineAsync("needs too much work");
    }

    [Fact]
    [Checklist("30")]
    public async Task A_pipeline_of_heavy_writes_is_split_into_commands_within_the_limit()
    {
        const int Writes = 400;
        using var client = await server.OpenAsync();
        await client.RunAsync(Call.Create("/wide", data: new string('x', 1_000_000)));
        var before = server.Api.Store.Service.Node.Status.AppliedUpTo.Number;
        await client.RunAsync([.. Enumerable.Repeat(new Call(OpCode.SetAcl, "/wide", Ace.Open, -1), Writes)]);
        await ServerUnderTest.UntilAsync(
            () => Task.FromResult(server.Api.Store.Service.Node.Status.AppliedUpTo.Number - before >= 7));
    }

    [Fact]
    [Checklist("30")]
    [Trait("Category", "Long")]
    public async Task A_multi_with_too_many_events_disconnects_its_watchers_and_succeeds()
    {
        const int Parts = 30_000;
        using var writer = await server.OpenAsync();
        await writer.RunAsync(Call.Create("/w"));
        var watchers = await Task.WhenAll(
            Enumerable.Range(0, (WatchTable.EventsPerZxidMax / Parts) + 2).Select(_ => server.OpenAsync()));
        await Task.WhenAll(watchers.Select(static each => each.RunAsync(new Call(OpCode.AddWatch, "/w", 0))));
        var sets = Call.Multi([.. Enumerable.Repeat(Call.Set("/w", ""), Parts)]);
        Assert.Equal(Parts, (await writer.RunAsync(sets, Call.Exists("/w"))).Stat.Version);
        await server.WaitForLineAsync($"one write has more than {WatchTable.EventsPerZxidMax} events");
        Assert.Equal(0, server.Api.Store.Service.Watches.Count);
        Array.ForEach(watchers, static each => each.Dispose());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_multi_of_the_longest_request_passes_with_short_ACLs()
    {
        using var client = await server.OpenAsync();
        Ace[] own = [new(31, "auth", "")];
        await client.RunAsync(Call.Digest("owner:secret"), Call.Create("/many", acl: own));
        var creates = Call.Multi([.. Enumerable.Range(0, 18_000).Select(i => Call.Create($"/many/{i}", acl: own))]);
        Assert.Equal(18_000, (await client.RunAsync(creates, Call.Exists("/many"))).Stat.Children);
    }

    /// <summary>Only the last entry lets the client in.</summary>
    private static Ace[] LongAcl(int variant) =>
    [
        .. Enumerable.Range(1, Acls.EntriesMax - 1).Select(i => new Ace(31, "digest", $"u{variant}-{i}:{i:d28}")),
        .. Ace.Open,
    ];
}
