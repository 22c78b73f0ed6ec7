using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Synod.Client.Commands;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Client.Tests.Etcd;

/// <summary>The output and the exit codes of the client commands.</summary>
public sealed class ClientActionsTests : IDisposable
{
    private readonly StringWriter _output = new();
    private readonly StringWriter _error = new();

    private string Output => _output.ToString().ReplaceLineEndings("\n");

    private string Error => _error.ToString().ReplaceLineEndings("\n");

    public void Dispose()
    {
        _output.Dispose();
        _error.Dispose();
    }

    [Fact]
    public async Task Put_get_and_delete_print_and_end_with_0()
    {
        await using var server = await TestServer.StartAsync();
        Assert.Equal(0, await Actions(server.Endpoint).PutAsync("a", "b", default));
        Assert.Equal(0, await Actions(server.Endpoint).GetAsync(new GetOptions("key"), default));
        Assert.Equal(0, await Actions(server.Endpoint).DeleteAsync("p/", prefix: true, default));
        Assert.Equal("OK, revision 5\nkey\nvalue\n2 keys deleted, revision 5\n", Output);
        Assert.Empty(Error);
    }

    [Fact]
    public async Task Get_options_reach_the_server()
    {
        RangeRequest? seen = null;
        await using var server = await TestServer.StartAsync(async context =>
        {
            seen = RangeRequest.Parser.ParseFrom(await TestServer.ReadMessageAsync(context));
            var pair = new KeyValue
            {
                Key = ByteString.CopyFromUtf8("u/é"),
                Value = ByteString.CopyFrom(0xff),
                ModRevision = 4
            };
            await TestServer.SendAsync(context, new RangeResponse
            {
                Header = new ResponseHeader { Revision = 9 },
                Count = 3,
                More = true,
                Kvs = { pair }
            });
            TestServer.End(context);
            return true;
        });
        var options = new GetOptions("u/")
        {
            Prefix = true,
            Revision = 7,
            Limit = 1,
            KeysOnly = true,
            Serializable = true
        };
        Assert.Equal(0, await Actions(server.Endpoint).GetAsync(options, default));
        Assert.Equal("u/", seen!.Key.ToStringUtf8());
        Assert.Equal("u0", seen.RangeEnd.ToStringUtf8());
        Assert.Equal((7, 1, true, true), (seen.Revision, seen.Limit, seen.KeysOnly, seen.Serializable));
        Assert.Equal("u/é\n", Output);
        Assert.Contains("3 keys in total", Error, StringComparison.Ordinal);
        Assert.Equal(0, await Actions(server.Endpoint).GetAsync(new GetOptions("u/") { Json = true }, default));
        Assert.EndsWith(
            """{"revision":9,"count":3,"more":true,"kvs":[{"key":"u/é","valueBase64":"/w==","createRevision":0,"modRevision":4,"version":0,"lease":0}]}""" + "\n",
            Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_ends_with_1_and_its_message()
    {
        await using var server =
            await TestServer.StartAsync(TestServer.Refusing(3, "etcdserver: key is not provided"));
        Assert.Equal(1, await Actions(server.Endpoint).PutAsync("", "b", default));
        Assert.Equal("synod: etcdserver: key is not provided\n", Error);
    }

    [Fact]
    public async Task A_server_that_closes_the_connection_without_an_answer_may_use_TLS()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var put = Actions(new Uri($"http://{listener.LocalEndpoint}")).PutAsync("a", "b", default);
        using var connection = await listener.AcceptSocketAsync();
        connection.Shutdown(SocketShutdown.Send);
        Assert.NotEqual(0, await put);
        Assert.EndsWith("begin its address with https://\n", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_connection_ends_with_1_and_names_every_endpoint()
    {
        var first = TestServer.Closed();
        var second = TestServer.Closed();
        Assert.Equal(1, await Actions(first, second).PutAsync("a", "b", default));
        Assert.Matches($"^synod: {first.Authority}: cannot connect: .*; {second.Authority}: cannot connect: [^\n]*\n$",
            Error);
    }

    [Fact]
    public async Task The_next_endpoint_is_asked_when_one_is_down()
    {
        await using var server = await TestServer.StartAsync();
        Assert.Equal(0, await Actions(TestServer.Closed(), server.Endpoint).PutAsync("a", "b", default));
        Assert.Equal(1, server.Puts);
    }

    [Fact]
    public async Task A_put_goes_to_the_next_endpoint_when_a_host_does_not_answer_the_connect()
    {
        // The system drops connection requests while the queue of a listener is full.
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start(backlog: 0);
        var full = (IPEndPoint)listener.LocalEndpoint;
        Socket[] queued = [.. Enumerable.Range(0, 4).Select(_ => new Socket(SocketType.Stream, ProtocolType.Tcp))];
        try
        {
            _ = queued.Select(socket => socket.ConnectAsync(full)).ToArray();
            await using var server = await TestServer.StartAsync();
            Assert.Equal(0, await Actions(new Uri($"http://{full}"), server.Endpoint).PutAsync("a", "b", default));
            Assert.Equal(1, server.Puts);
        }
        finally
        {
            Array.ForEach(queued, socket => socket.Dispose());
        }
    }

    [Fact]
    public async Task A_server_of_another_kind_is_named_in_the_message()
    {
        await using var server = await TestServer.StartAsync(context =>
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.FromResult(true);
        });
        Assert.Equal(1, await Actions(server.Endpoint).PutAsync("a", "b", default));
        Assert.Matches($"^synod: {server.Endpoint.Authority}: .* 404; is this an etcd endpoint\\?\n$", Error);
    }

    [Fact]
    public async Task A_put_whose_connection_breaks_ends_with_3_and_is_not_sent_again()
    {
        await using var breaking = await TestServer.StartAsync(async context =>
        {
            await TestServer.ReadMessageAsync(context);
            context.Abort();
            return true;
        });
        await using var other = await TestServer.StartAsync();
        Assert.Equal(3, await Actions(breaking.Endpoint, other.Endpoint).PutAsync("a", "b", default));
        Assert.StartsWith("synod: unknown whether it was done: ", Error, StringComparison.Ordinal);
        Assert.Equal(1, breaking.Requests);
        Assert.Equal(0, other.Requests);
        // A read can be repeated without harm.
        Assert.Equal(0, await Actions(breaking.Endpoint, other.Endpoint).GetAsync(new GetOptions("a"), default));
        Assert.Equal(1, other.Requests);
    }

    [Theory]
    [InlineData(14, "etcdserver: request timed out", 3)]
    [InlineData(14, "etcdserver: leader changed", 3)]
    [InlineData(2, "anything", 3)]
    [InlineData(14, "etcdserver: no leader", 1)]
    [InlineData(8, "etcdserver: too many requests", 1)]
    [InlineData(12, "unknown method", 1)]
    public async Task The_status_decides_whether_a_put_may_have_been_done(int status, string message, int expected)
    {
        await using var server = await TestServer.StartAsync(TestServer.Refusing(status, message));
        Assert.Equal(expected, await Actions(server.Endpoint).PutAsync("a", "b", default));
        Assert.Contains(message, Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_answer_in_time_is_unknown_for_a_put_and_failed_for_a_get()
    {
        await using var server = await TestServer.StartAsync(async context =>
        {
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ContinueWith(_ => { }, TaskScheduler.Default);
            return true;
        });
        var impatient = new ClientActions([server.Endpoint], TimeSpan.FromMilliseconds(200), _output, _error);
        Assert.Equal(3, await impatient.PutAsync("a", "b", default));
        Assert.Equal(1, await impatient.GetAsync(new GetOptions("a"), default));
        Assert.Contains("no answer within 0.2 s; synod status shows", Error, StringComparison.Ordinal);
    }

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
        Assert.Contains("reports: alarm NOSPACE of member ab (a)\n", Error, StringComparison.Ordinal);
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
    public async Task Check_fails_if_the_answer_is_no_list_of_findings()
    {
        await using var server = await TestServer.StartAsync(page: "{}");
        Assert.Equal(1, await Actions(server.Endpoint).CheckAsync(json: true, [], default));
        Assert.EndsWith("synod: the cluster was not checked\n", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_saved_snapshot_replaces_a_file_only_with_force_and_leaves_no_incomplete_file()
    {
        await using var server = await TestServer.StartAsync(async context =>
        {
            await TestServer.ReadMessageAsync(context);
            var piece = new SnapshotResponse { Blob = ByteString.CopyFromUtf8("new"), RemainingBytes = 0 };
            await TestServer.SendAsync(context, piece);
            TestServer.End(context);
            return true;
        });
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        var file = Path.Combine(directory, "saved");
        var synced = new List<string>();
        await File.WriteAllTextAsync(file, "old");
        await File.WriteAllTextAsync(file + ".part", "left over, and readable by other users");
        Assert.Equal(1, await SaveAsync(force: false));
        Assert.Equal("old", await File.ReadAllTextAsync(file));
        Assert.Contains("--force", Error, StringComparison.Ordinal);
        Assert.Empty(synced);
        Assert.Equal(0, await SaveAsync(force: true));
        Assert.Equal("new", await File.ReadAllTextAsync(file));
        Assert.Equal([directory], synced);
        Assert.Equal([file], Directory.EnumerateFiles(directory));
        if (!OperatingSystem.IsWindows())
        {
            // A snapshot contains every value, including secrets.
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }
        Directory.Delete(directory, recursive: true);

        Task<int> SaveAsync(bool force) => SnapshotSaving.RunAsync(
            [server.Endpoint], TimeSpan.FromSeconds(30), file, force, synced.Add, _output, _error, null, default);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_snapshot_is_saved_with_a_warning_unless_its_member_has_a_quorum(bool hasQuorum)
    {
        await using var server = await TestServer.StartAsync(async context =>
        {
            if (context.Request.Path == "/etcdserverpb.KV/Range")
            {
                return !hasQuorum && await TestServer.Refusing(14, "etcdserver: no leader")(context);
            }
            await TestServer.ReadMessageAsync(context);
            await TestServer.SendAsync(context, new SnapshotResponse { Blob = ByteString.CopyFromUtf8("local") });
            TestServer.End(context);
            return true;
        });
        await using var healthy = await TestServer.StartAsync();
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        var file = Path.Combine(directory, "saved");
        Assert.Equal(0, await SnapshotSaving.RunAsync(
            [server.Endpoint, healthy.Endpoint], TimeSpan.FromSeconds(30), file, force: false, static _ => { }, _output,
            _error, null, default));
        Assert.Equal("local", await File.ReadAllTextAsync(file));
        Assert.Matches(
            hasQuorum ? "^$" : "^synod: warning: the snapshot can lack acknowledged writes.*no leader", Error);
        Directory.Delete(directory, recursive: true);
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

    [Fact]
    public async Task A_watch_resumes_at_the_next_endpoint_without_gap_or_repetition()
    {
        // The first server sends revisions 3 and 4 and stops. The second must be asked for 5 and later.
        var starts = new List<long>();
        async Task<WatchRequest> OpenAsync(HttpContext context)
        {
            var request = WatchRequest.Parser.ParseFrom(await TestServer.ReadMessageAsync(context));
            starts.Add(request.CreateRequest.StartRevision);
            await TestServer.SendAsync(context,
                new WatchResponse { Header = new ResponseHeader { Revision = 2 }, Created = true });
            return request;
        }
        await using var first = await TestServer.StartAsync(async context =>
        {
            await OpenAsync(context);
            await TestServer.SendAsync(context, Change(3));
            await TestServer.SendAsync(context, Change(4));
            TestServer.End(context, 14, "etcdserver: server stopped");
            return true;
        });
        await using var second = await TestServer.StartAsync(async context =>
        {
            await OpenAsync(context);
            await TestServer.SendAsync(context, Change(5));
            await TestServer.SendAsync(context,
                new WatchResponse { Header = new ResponseHeader(), Canceled = true, CompactRevision = 6 });
            return true;
        });
        Assert.Equal(1, await Actions(first.Endpoint, second.Endpoint).WatchAsync("k", false, 0, json: false, default));
        Assert.Equal([0L, 5L], starts);
        Assert.Equal("PUT\nk3\nv\nDELETE\nk4\nPUT\nk5\nv\n", Output);
        Assert.Contains("revisions before 6 were compacted; watch with --rev 6", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_that_breaks_before_any_event_resumes_from_its_creation()
    {
        long start = -1;
        await using var first = await TestServer.StartAsync(async context =>
        {
            await TestServer.ReadMessageAsync(context);
            await TestServer.SendAsync(context,
                new WatchResponse { Header = new ResponseHeader { Revision = 41 }, Created = true });
            TestServer.End(context, 14, "etcdserver: server stopped");
            return true;
        });
        using var source = new CancellationTokenSource();
        await using var second = await TestServer.StartAsync(async context =>
        {
            start = WatchRequest.Parser.ParseFrom(
                await TestServer.ReadMessageAsync(context)).CreateRequest.StartRevision;
            await source.CancelAsync();
            return true;
        });
        // Cancellation by the user is a success.
        Assert.Equal(0, await Actions(first.Endpoint, second.Endpoint).WatchAsync("k", false, 0, json: true,
            source.Token));
        Assert.Equal(42, start);
    }

    [Fact]
    public async Task A_watch_reconnects_to_its_only_endpoint()
    {
        var starts = new List<long>();
        await using var server = await TestServer.StartAsync(async context =>
        {
            starts.Add(WatchRequest.Parser.ParseFrom(
                await TestServer.ReadMessageAsync(context)).CreateRequest.StartRevision);
            await TestServer.SendAsync(context,
                new WatchResponse { Header = new ResponseHeader { Revision = 9 }, Created = true });
            if (starts.Count < 3)
            {
                TestServer.End(context, 14, "etcdserver: server stopped");
                return true;
            }
            await TestServer.SendAsync(context,
                new WatchResponse { Header = new ResponseHeader(), Canceled = true, CancelReason = "enough" });
            return true;
        });
        Assert.Equal(1, await Actions(server.Endpoint).WatchAsync("k", false, 0, json: false, default));
        Assert.Equal([0L, 10L, 10L], starts);
        Assert.Equal("synod: the server ended the watch: enough\n", Error);
    }

    [Fact]
    public async Task A_watch_that_was_never_created_fails_at_once()
    {
        var closed = TestServer.Closed();
        Assert.Equal(1, await Actions(closed).WatchAsync("k", false, 0, json: false, default));
        Assert.StartsWith($"synod: {closed.Authority}: cannot connect", Error, StringComparison.Ordinal);
    }

    private static WatchResponse Change(long revision)
    {
        var pair = new KeyValue { Key = ByteString.CopyFromUtf8("k" + revision), ModRevision = revision };
        if (revision == 4)
        {
            return new WatchResponse
            {
                Header = new ResponseHeader(),
                Events = { new Event { Type = Event.Types.EventType.Delete, Kv = pair } }
            };
        }
        pair.Value = ByteString.CopyFromUtf8("v");
        return new WatchResponse { Header = new ResponseHeader(), Events = { new Event { Kv = pair } } };
    }

    private ClientActions Actions(params Uri[] endpoints) => new(endpoints, TimeSpan.FromSeconds(30), _output, _error);
}
