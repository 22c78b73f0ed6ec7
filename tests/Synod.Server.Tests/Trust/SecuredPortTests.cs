using System.Net;
using System.Net.WebSockets;

namespace Synod.Server.Tests.Trust;

[Trait("Category", "Slow")]
public sealed class SecuredPortTests
{
    [Fact]
    public async Task A_client_that_offers_both_versions_of_HTTP_gets_gRPC_pages_and_WebSockets()
    {
        await using var cluster = await TlsCluster.StartAsync(1);
        using var http = cluster.HttpOf("root");
        http.DefaultRequestVersion = HttpVersion.Version20; // The default policy also offers HTTP/1.1.
        using var empty = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } };
        using var answer = await http.PostAsync("/etcdserverpb.Maintenance/Status", empty, cluster.Deadline);
        Assert.Equal(["0"], answer.TrailingHeaders.GetValues("grpc-status"));
        Assert.Matches("<html", await http.GetStringAsync("/console/", cluster.Deadline));

        using var socket = new ClientWebSocket { Options = { HttpVersion = HttpVersion.Version20 } };
        await socket.ConnectAsync(new($"wss://{cluster.UrlOf(0).Authority}/v3/watch"), http, cluster.Deadline);
        var watch = """{"create_request":{"key":"YQ=="}}"""u8.ToArray();
        await socket.SendAsync(watch, WebSocketMessageType.Text, endOfMessage: true, cluster.Deadline);
        var created = new byte[1024];
        await socket.ReceiveAsync(created, cluster.Deadline);
        Assert.True(created.AsSpan().IndexOf("created"u8) > 0);
    }

    [Fact]
    public async Task The_audit_line_of_a_denial_names_the_channel_or_pattern()
    {
        await using var cluster = await TlsCluster.StartAsync(1);
        await cluster.EnableUsersAsync();
        await using var redis = await cluster.RedisAsync(0, "bob");
        (string Command, string Subject)[] cases =
        [
            ("PUBLISH a secret", "channel:a"), ("SPUBLISH b secret", "channel:b"), ("SUBSCRIBE c", "channel:c"),
            ("PSUBSCRIBE d*", "pattern:d"), ("PUBSUB NUMSUB e", "channel:e"), ("KEYS f*", "pattern:f"),
            ("SCAN 0 MATCH g*", "pattern:g"), ("GET h", "key:h"),
        ];
        foreach (var (command, subject) in cases)
        {
            Assert.Matches("^-NOPERM", await cluster.SendAsync(redis, command));
            await cluster.UntilAsync(() => Task.FromResult(cluster.Log.CountOf($"object={subject}") == 1));
        }
        Assert.Equal(0, cluster.Log.CountOf("secret"));
    }
}
