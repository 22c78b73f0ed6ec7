using System.Net.Sockets;
using Synod.Client.ZeroMq;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>Faulty clients get clear answers, use limited memory, and disturb no other client.</summary>
public sealed class BadInputTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    public static TheoryData<string, string[]> FaultyRequests => new()
    {
        { "unknown command 'fly'", ["fly", "", "1"] },
        { "unknown command ''", [""] },
        { "unknown command 'HTTP'", ["HTTP"] },
        { "get has 0 arguments", ["get"] },
        { "get has 0 arguments", ["get", "", "1"] },
        { "get has 2 arguments", ["get", "", "1", "a", "b"] },
        { "put has 1 arguments; its frames are: put, session, sequence, key, value, [lease]", ["put", "", "1", "a"] },
        { "must be numbers", ["put", "me", "1", "a", "b"] },
        { "must be numbers", ["put", "5", "", "a", "b"] },
        { "must be numbers", ["put", "5", "0", "a", "b"] },
        { "must be numbers", ["put", "5", "-1", "a", "b"] },
        { "lease must be a number", ["put", "", "1", "a", "b", "c"] },
        { "version must be a number", ["cas", "", "1", "a", "", "c"] },
        { "version must be a number", ["cas", "", "1", "a", "-4", "c"] },
        { "the key is empty", ["put", "", "1", "", "b"] },
        { "limit and revision", ["list", "", "1", "a", "", "x"] },
        { "time to live", ["grant", "", "1", "0"] },
        { "time to live", ["grant", "", "1", "99999999999"] },
        { "steps of txn", ["txn", "", "1", "put", "a", "b"] },
        { "steps of txn", ["txn", "", "1", "check", "a", ""] },
        { "steps of txn", ["txn", "", "1", "delete", "a", "b"] },
        { "changes a key twice", ["txn", "", "1", "put", "a", "b", "", "put", "a", "c", ""] },
        { "lease must be a number", ["lock", "", "1", "a", ""] },
        { "'shared' or the most holders", ["lock", "", "1", "a", "5", "0"] },
        { "needs the session", ["close", "", "1"] },
    };

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(FaultyRequests))]
    public async Task A_faulty_request_changes_nothing_and_its_answer_says_why(string text, string[] request)
    {
        using var client = await RawClient.ConnectAsync(server);
        var answer = await client.AskAsync([.. request.Select(frame => (Frame)frame)]);
        Assert.Equal(request.ElementAtOrDefault(2) ?? "", answer[^4]);
        Assert.Equal("not-done", answer[^3]);
        Assert.Contains(text, answer[^1], StringComparison.Ordinal);
        await AssertServesAsync(client);
    }

    [Fact]
    public async Task A_request_that_is_too_large_is_answered_and_the_connection_goes_on()
    {
        using var client = await RawClient.ConnectAsync(server);
        var answer = await client.AskAsync("put", "", 5, "large", new byte[ServerUnderTest.RequestBytesMax + 1]);
        Assert.Equal(["5", "not-done", "limit"], answer[..3]);
        answer = await client.AskAsync([.. Enumerable.Repeat((Frame)"txn", 1000)]);
        Assert.Equal(["txn", "not-done", "limit"], answer[..3]);
        await AssertServesAsync(client);
    }

    [Fact]
    public async Task The_envelope_of_REQ_sockets_and_proxies_returns()
    {
        using var client = await RawClient.ConnectAsync(server, "REQ");
        Assert.Equal(["", "7", "done"], (await client.AskAsync("", "get", "", 7, "a"))[..3]);
        Assert.Equal(["id", "", "7", "done"], (await client.AskAsync("id", "", "get", "", 7, "a"))[..4]);
        Assert.Equal(["\0a", "7", "done"], (await client.AskAsync("\0a", "get", "", 7, "a"))[..3]);
        Assert.Equal(["\0a", "id", "", "7", "done"], (await client.AskAsync("\0a", "id", "", "get", "", 7, "a"))[..5]);
        Assert.Equal(["\0a", "\0b", "", "7", "not-done"], (await client.AskAsync("\0a", "\0b", "", "fly", "", 7))[..5]);
    }

    [Theory]
    [InlineData("PUSH")]
    [InlineData("PUB")]
    [InlineData("ROUTER")]
    [InlineData("")]
    public async Task Another_type_of_socket_is_refused(string socketType) =>
        await Assert.ThrowsAnyAsync<IOException>(() => RawClient.ConnectAsync(server, socketType));

    [Fact]
    public async Task Garbage_closes_its_own_connection_only()
    {
        using var client = await RawClient.ConnectAsync(server);
        for (var seed = 0; seed < 50; seed++)
        {
            var garbage = new byte[500];
            new Random(seed).NextBytes(garbage);
            // Some of it comes after a valid beginning.
            byte[] bytes = [.. seed % 3 > 0 ? Greeting.Create() : [], .. seed % 3 > 1 ? ProtocolCommands.Ready("DEALER") : [],
                .. garbage];
            using var stream = Open();
            await stream.WriteAsync(bytes);
            stream.Socket.Shutdown(SocketShutdown.Send);
            using var deadline = new CancellationTokenSource(RawClient.Patience);
            await ReadToEndAsync(stream, deadline.Token);
        }
        await AssertServesAsync(client);
    }

    [Fact]
    public async Task A_message_that_never_ends_disturbs_no_other_client()
    {
        using var client = await RawClient.ConnectAsync(server);
        using var endless = await OpenAsDealerAsync();
        byte[] part = [FrameFlags.More | FrameFlags.Long, 0, 0, 0, 0, 0, 0, 0x80, 0, .. new byte[0x8000]];
        for (var i = 0; i < 1000; i++)
        {
            await endless.WriteAsync(part);
        }
        await AssertServesAsync(client);
    }

    /// <summary>Its arguments look like a request behind an envelope.</summary>
    [Fact]
    public async Task The_arguments_of_an_unknown_command_are_never_carried_out()
    {
        using var client = await RawClient.ConnectAsync(server);
        await client.AskAsync("put", "", 1, "victim", "alive");
        var answer = await client.AskAsync("tnx", 5, 2, "put", "a", "b", "", "delete", "", "delete", "victim");
        Assert.Equal("alive", (await client.AskAsync("get", "", 3, "victim")).ElementAtOrDefault(5));
        Assert.Equal(["2", "not-done", "bad-request"], answer[..3]);
    }

    /// <summary>The memory of a request is in use until it is answered.</summary>
    [Fact]
    public async Task Large_requests_in_progress_are_limited()
    {
        using var client = await RawClient.ConnectAsync(server);
        using (server.HoldApplied())
        {
            for (var i = 1; i <= 20; i++)
            {
                await client.SendAsync("get", "", i, new byte[ServerUnderTest.RequestBytesMax - 100]);
            }
            await client.SendAsync("end", "", 21);
            Assert.Equal(["not-done", "retry"], (await client.ReceiveAsync())[1..3]);
        }
        for (var i = 1; i <= 20; i++)
        {
            await client.ReceiveAsync();
        }
        var last = await client.AskAsync("get", "", 22, new byte[ServerUnderTest.RequestBytesMax - 100]);
        Assert.Equal("done", last[1]);
    }

    /// <summary>Its requests are short, but their answers would fill the memory.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_that_never_reads_is_not_read_any_more()
    {
        using var client = await RawClient.ConnectAsync(server);
        await client.AskAsync("put", "", 1, "unread", new byte[9_000]);
        var writer = new MessageWriter();
        foreach (var frame in (Frame[])["get", "", 1, "unread"])
        {
            writer.Frame(frame.Bytes.Span);
        }
        var requests = Enumerable.Repeat(writer.End().ToArray(), 300_000).SelectMany(static bytes => bytes).ToArray();
        var silent = await OpenAsDealerAsync();
        var sending = silent.WriteAsync(requests).AsTask();
        for (var i = 0; i < 1000; i++)
        {
            await AssertServesAsync(client);
        }
        Assert.False(sending.IsCompleted, $"{sending.Status} {sending.Exception}");
        await silent.DisposeAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => sending);
    }

    /// <summary>Each of its pings asks for an answer.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_that_sends_pings_and_never_reads_is_not_read_any_more()
    {
        using var client = await RawClient.ConnectAsync(server);
        byte[] ping = [FrameFlags.Command, 23, 4, .. "PING"u8, 0, 100, .. new byte[16]];
        var pings = Enumerable.Repeat(ping, 1_000_000).SelectMany(static bytes => bytes).ToArray();
        var silent = await OpenAsDealerAsync();
        var sending = silent.WriteAsync(pings).AsTask();
        for (var i = 0; i < 1000; i++)
        {
            await AssertServesAsync(client);
        }
        Assert.False(sending.IsCompleted, $"{sending.Status} {sending.Exception}");
        await silent.DisposeAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => sending);
    }

    private static async Task AssertServesAsync(RawClient client) =>
        Assert.Equal(["9", "done"], (await client.AskAsync("put", "", 9, "alive", "yes"))[..2]);

    private static async Task ReadToEndAsync(NetworkStream stream, CancellationToken deadline)
    {
        var buffer = new byte[1000];
        try
        {
            while (await stream.ReadAsync(buffer, deadline) > 0)
            {
            }
        }
        catch (IOException)
        {
            // The server has closed the connection while garbage was on its way.
        }
    }

    private NetworkStream Open()
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(new UnixDomainSocketEndPoint(server.Url["ipc://".Length..]));
        return new NetworkStream(socket, ownsSocket: true);
    }

    private async Task<NetworkStream> OpenAsDealerAsync()
    {
        var stream = Open();
        await stream.WriteAsync((byte[])[.. Greeting.Create(), .. ProtocolCommands.Ready("DEALER")]);
        await stream.ReadExactlyAsync(new byte[Greeting.Length]);
        return stream;
    }
}
