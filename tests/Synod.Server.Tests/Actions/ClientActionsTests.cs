using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Synod.Client.Tests.Etcd;
using Synod.Protocol.Etcd;
using Synod.Server.Actions;

namespace Synod.Server.Tests.Actions;

/// <summary>The output and the exit codes of put, get and delete, also when endpoints fail.</summary>
public sealed class ClientActionsTests : ClientCommandTest
{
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
            var pair = new Protocol.Etcd.KeyValue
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
    [Trait("Category", "Slow")]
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
        const string Identity = """{"cluster":"1/1","member":"7"}""";
        await using var breaking = await TestServer.StartAsync(async context =>
        {
            await TestServer.ReadMessageAsync(context);
            context.Abort();
            return true;
        }, Identity);
        await using var other = await TestServer.StartAsync(page: Identity);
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
        var impatient = new ClientActions([server.Endpoint], TimeSpan.FromMilliseconds(200), OutputWriter, ErrorWriter);
        Assert.Equal(3, await impatient.PutAsync("a", "b", default));
        Assert.Equal(1, await impatient.GetAsync(new GetOptions("a"), default));
        Assert.Contains("no answer within 0.2 s; synod status shows", Error, StringComparison.Ordinal);
    }
}
