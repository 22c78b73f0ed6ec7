using Microsoft.AspNetCore.Http;
using Synod.Client.Etcd;
using Synod.Client.Tests.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Server.Tests.Actions;

/// <summary>The commands status and check, and the search for the leader.</summary>
public sealed class StatusActionTests : ClientCommandTest
{
    [Fact]
    public async Task Status_prints_a_row_for_each_endpoint_and_fails_when_one_is_down()
    {
        await using var server = await TestServer.StartAsync();
        var closed = TestServer.Closed();
        Assert.Equal(0, await Actions(server.Endpoint).StatusAsync(json: false, default));
        var lines = Output.Split('\n');
        Assert.Equal(["ENDPOINT", "ID", "NAME", "VERSION", "API", "ROLE", "TERM", "INDEX", "DB", "SIZE", "STATE"],
            lines[0].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal([server.Endpoint.Authority, "7", "n1", "3.4.0", "leader", "0", "9", "2.0", "KiB"],
            lines[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(1, await Actions(closed, server.Endpoint).StatusAsync(json: false, default));
        Assert.Contains(
            Output.Split('\n'),
            line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .SequenceEqual([closed.Authority, "?", "unreachable"]));
        Assert.Contains($"synod: {closed.Authority}: cannot connect", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_shows_every_member_that_the_first_endpoint_to_answer_knows()
    {
        var known = new MemberListResponse();
        async Task<bool> AnswerAsync(HttpContext context, ulong id)
        {
            var isList = context.Request.Path.Value!.EndsWith("MemberList", StringComparison.Ordinal);
            await TestServer.ReadMessageAsync(context);
            var status = new StatusResponse { Header = new ResponseHeader { MemberId = id }, Leader = 2 };
            await TestServer.SendAsync(context, isList ? known : status);
            TestServer.End(context);
            return true;
        }
        await using var one = await TestServer.StartAsync(context => AnswerAsync(context, 1));
        await using var two = await TestServer.StartAsync(context => AnswerAsync(context, 2));
        var closed = TestServer.Closed();
        // The first member announces another address than the one that the command was given.
        known.Members.Add(new Member { ID = 1, Name = "a", ClientURLs = { "http://192.0.2.1:2379" } });
        known.Members.Add(new Member { ID = 2, Name = "b", ClientURLs = { two.Endpoint.ToString().TrimEnd('/') } });
        Assert.Equal(0, await Actions(one.Endpoint).StatusAsync(json: false, default));
        var rows = Rows();
        Assert.Equal([one.Endpoint.Authority, "1", "a"], rows[1][..3]);
        Assert.Equal([two.Endpoint.Authority, "2", "b"], rows[2][..3]);
        Assert.Equal(["follower", "leader"], rows[1..3].Select(row => row[3]));
        known.Members.Add(new Member { ID = 3, Name = "c", ClientURLs = { closed.ToString().TrimEnd('/') } });
        known.Members.Add(new Member { ID = 4, Name = "d" });
        var before = rows.Length;
        Assert.Equal(1, await Actions(closed, one.Endpoint).StatusAsync(json: false, default));
        rows = Rows()[before..];
        Assert.Equal(["a", "b"], rows[1..3].Select(row => row[2]));
        Assert.Equal([closed.Authority, "c", "unreachable"], rows[3]);
        Assert.Equal(["?", "d", "unreachable"], rows[4]);
        Assert.Equal(5, rows.Length);

        string[][] Rows() => [.. Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
    }

    [Fact]
    public async Task Status_names_the_member_of_an_alarm_and_the_cause_of_one_that_is_starting()
    {
        const string State = """
            {"state":"ready","problem":"","failuresTolerated":0,"weaknesses":[
            {"member":"b","cause":"copied","text":"b waits"},{"member":"c","cause":"down","text":"c is down"}]}
            """;
        var known = new MemberListResponse
        {
            Members = { new Member { ID = 171, Name = "a" }, new Member { Name = "b" }, new Member { Name = "c" } },
        };
        var status = new StatusResponse
        {
            Header = new ResponseHeader { MemberId = 171 },
            Errors = { "memberID:171 alarm:NOSPACE" },
        };
        await using var server = await TestServer.StartAsync(async context =>
        {
            var path = context.Request.Path.Value!;
            await TestServer.ReadMessageAsync(context);
            await TestServer.SendAsync(context, path.EndsWith("MemberList", StringComparison.Ordinal) ? known : status);
            TestServer.End(context);
            return true;
        }, State);

        Assert.Equal(1, await Actions(server.Endpoint).StatusAsync(json: false, default));

        Assert.Matches(@" b [- ]+ starting [- ]+ copied\n.* c +unreachable\n", Output);
        Assert.Contains("reports: alarm NOSPACE of member ab (a). Writes are refused", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_shows_the_warnings_about_clocks_and_disks()
    {
        await using var server = await TestServer.StartAsync(page: """
            {"state":"ready","problem":"","failuresTolerated":1,"warnings":[{"text":"n3: its clock is wrong."}]}
            """);
        Assert.Equal(0, await Actions(server.Endpoint).StatusAsync(json: false, default));
        Assert.StartsWith("Warning: n3: its clock is wrong.\n", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_asks_the_next_endpoint_and_prints_each_remedy_once_and_no_control_character()
    {
        await using var server = await TestServer.StartAsync(page: """
            {"findings":[{"check":"a","member":"n1","problem":"x\u001b[2J","remedy":"Do."},
            {"check":"a","member":"n2","problem":"y","remedy":"Do."},
            {"check":"bb","member":"","problem":"z","remedy":"Undo."},
            {"check":"c","member":"","problem":"accepted","remedy":"None."}]}
            """);
        Assert.Equal(1, await Actions(TestServer.Closed(), server.Endpoint).CheckAsync(json: false, ["c"], default));
        Assert.Equal("a   n1: x [2J.\na   n2: y.\n    Remedy: Do.\nbb  z.\n    Remedy: Undo.\n", Output);
    }

    [Fact]
    public async Task Check_names_an_unknown_check_and_keeps_its_exit_code()
    {
        await using var server = await TestServer.StartAsync(page: """{"findings":[]}""");
        Assert.Equal(0, await Actions(server.Endpoint).CheckAsync(json: true, ["", "clock", "no_tsl"], default));
        Assert.Equal("synod: --ignore: there is no check no_tsl; did you mean no_tls?\n", Error);
    }

    [Fact]
    public async Task Check_fails_if_the_answer_is_no_list_of_findings()
    {
        await using var server = await TestServer.StartAsync(page: "{}");
        Assert.Equal(1, await Actions(server.Endpoint).CheckAsync(json: true, [], default));
        Assert.EndsWith("synod: the cluster was not checked\n", Error, StringComparison.Ordinal);
        Assert.StartsWith("""{"check":"unchecked",""", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_refusal_of_a_member_is_printed_with_its_address()
    {
        await using var server = await TestServer.StartAsync(async context =>
        {
            await TestServer.ReadMessageAsync(context);
            TestServer.End(context, 9, "not part of a cluster");
            return true;
        });
        Assert.Equal(1, await Actions(server.Endpoint).StatusAsync(json: false, default));
        Assert.StartsWith($"synod: {server.Endpoint.Authority}: ", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_leader_is_the_node_that_reports_itself_as_leader()
    {
        await using var follower = await TestServer.StartAsync(async context =>
        {
            await TestServer.ReadMessageAsync(context);
            await TestServer.SendAsync(context,
                new StatusResponse { Header = new ResponseHeader { MemberId = 3 }, Leader = 7 });
            TestServer.End(context);
            return true;
        });
        await using var leader = await TestServer.StartAsync();
        using var client = new EtcdClient([TestServer.Closed(), follower.Endpoint, leader.Endpoint],
            TimeSpan.FromSeconds(30));
        Assert.Equal(leader.Endpoint, await client.FindLeaderAsync(default));
        using var without = new EtcdClient([follower.Endpoint], TimeSpan.FromSeconds(30));
        Assert.Null(await without.FindLeaderAsync(default));
    }
}
