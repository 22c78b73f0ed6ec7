using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Synod.Client.Tests.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Server.Tests.Actions;

/// <summary>The command watch, when its stream breaks.</summary>
public sealed class WatchActionTests : ClientCommandTest
{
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
        var pair = new Protocol.Etcd.KeyValue { Key = ByteString.CopyFromUtf8("k" + revision), ModRevision = revision };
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
}
