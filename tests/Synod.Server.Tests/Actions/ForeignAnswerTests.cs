using Synod.Client.Tests.Etcd;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;

namespace Synod.Server.Tests.Actions;

/// <summary>An answer counts only for the member and the cluster that gave it.</summary>
public sealed class ForeignAnswerTests : ClientCommandTest
{
    private readonly MemberListResponse _list = new() { Members = { new Member { ID = 1, Name = "a" } } };

    [Fact]
    public async Task Status_skips_an_address_that_leads_to_another_member_or_cluster()
    {
        await using var one = await StartAsync(cluster: 1, member: 1);
        await using var two = await StartAsync(cluster: 1, member: 2);
        await using var foreign = await StartAsync(cluster: 9, member: 3);
        var closed = TestServer.Closed();
        Announce(2, "b", one.Endpoint, two.Endpoint);
        Announce(3, "c", one.Endpoint, closed, foreign.Endpoint);

        Assert.Equal(1, await Actions(one.Endpoint).StatusAsync(json: false, default));

        Assert.Matches($@"\n{two.Endpoint.Authority} +2 +b .*\n{closed.Authority} +c +unreachable\n$", Output);
    }

    [Theory]
    [InlineData(2, 0, "connected")]
    [InlineData(3, 1, "unreachable")]
    public async Task The_peers_tell_whether_a_member_without_an_own_address_runs(ulong id, int code, string state)
    {
        await using var one = await StartAsync(
            cluster: 1, member: 1, """{"state":"ready","problem":"","failuresTolerated":0,"connected":["2"]}""");
        Announce(id, "b", one.Endpoint);

        Assert.Equal(code, await Actions(one.Endpoint).StatusAsync(json: false, default));

        Assert.Matches($" b .*{state}\n$", Output);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_command_does_not_move_to_a_foreign_endpoint_that_was_down_at_first(bool watches)
    {
        var hasFailed = false;
        await using var own = await TestServer.StartAsync(context =>
        {
            hasFailed = true;
            return TestServer.Refusing(14, "etcdserver: no leader")(context);
        }, """{"cluster":"a/b","member":"1"}""");
        await using var foreign = await TestServer.StartAsync(async context =>
        {
            if (!context.Request.Path.Value!.EndsWith("Watch", StringComparison.Ordinal))
            {
                return !hasFailed && await TestServer.Refusing(14, "starting")(context);
            }
            await TestServer.ReadMessageAsync(context);
            await TestServer.SendAsync(context, new WatchResponse { Created = true });
            await TestServer.SendAsync(context, new WatchResponse { Canceled = true });
            return true;
        });
        var actions = Actions(own.Endpoint, foreign.Endpoint);

        var refusal = await Assert.ThrowsAsync<UserErrorException>(() => watches
            ? actions.WatchAsync("k", prefix: false, 0, json: false, default)
            : actions.PutAsync("k", "v", default));

        Assert.Matches("cluster a/b, .* cluster 1. ", refusal.Message);
        Assert.Equal(0, foreign.Puts);
    }

    private void Announce(ulong id, string name, params Uri[] urls) =>
        _list.Members.Add(new Member { ID = id, Name = name, ClientURLs = { urls.Select(static url => $"{url}") } });

    private Task<TestServer> StartAsync(ulong cluster, ulong member, string? page = null) =>
        TestServer.StartAsync(async context =>
        {
            var isList = context.Request.Path.Value!.EndsWith("MemberList", StringComparison.Ordinal);
            var status = new StatusResponse { Header = new ResponseHeader { ClusterId = cluster, MemberId = member } };
            await TestServer.ReadMessageAsync(context);
            await TestServer.SendAsync(context, isList ? _list : status);
            TestServer.End(context);
            return true;
        }, page);
}
