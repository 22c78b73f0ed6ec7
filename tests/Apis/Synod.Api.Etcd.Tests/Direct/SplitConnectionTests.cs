using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting.Http;
using Synod.Protocol.Etcd;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>Direct calls and Kestrel's streams on one real connection.</summary>
public sealed class SplitConnectionTests
{
    private const string DirectType = "application/grpc";

    private static readonly int[] s_valueBytes = [0, 10, 16_400, 100_000];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Random_calls_of_both_kinds_get_their_answers_within_the_windows()
    {
        await using var api = await RunningApi.OpenAsync();
        await FillAsync(api);
        for (var seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            using var client = await StrictClient.ConnectAsync(api);
            client.Set(SettingId.InitialWindowSize, random.Next(3) * 20_000);
            var calls = new Dictionary<int, int>();
            var unsent = new Dictionary<int, byte[]>();
            for (var stream = 1; stream < 40; stream += 2)
            {
                calls[stream] = random.GetItems(s_valueBytes, 1)[0];
                unsent[stream] = RangeOf($"k{calls[stream]}");
                var type = random.Next(2) == 0 ? DirectType : KestrelType;
                WriteHeaders(client, stream, client.Frames.Block(RangePath, type), random);
            }
            var open = calls.Keys.ToList();
            while (open.Count > 0)
            {
                for (var step = 0; step < 8 && open.Count > 0; step++)
                {
                    TakeRandomStep(client, open, unsent, random);
                }
                await client.PingAsync();
                foreach (var stream in open.FindAll(stream => client[stream].HasEnded))
                {
                    AssertValue(client[stream], calls[stream]);
                    open.Remove(stream);
                }
            }
            Assert.Null(client.GoAway);
        }
    }

    [Theory]
    [InlineData(DirectType, KestrelType)]
    [InlineData(KestrelType, DirectType)]
    public async Task A_large_answer_does_not_keep_the_window_from_a_small_one(string large, string small)
    {
        await using var api = await RunningApi.OpenAsync();
        await FillAsync(api);
        using var client = await StrictClient.ConnectAsync(api);
        client.Set(SettingId.InitialWindowSize, 1 << 20);
        client.Frames.Call(1, client.Frames.Block(RangePath, large), RangeOf("k100000"));
        await client.UntilAsync(() => client.Window == 0);
        client.Frames.Call(3, client.Frames.Block(RangePath, small), RangeOf("k10"));
        await client.UntilAsync(() => client[3].Fields.Count > 0);
        await client.PingAsync(); // It is answered although Kestrel's data waits.
        while (!client[3].HasEnded && client[3].Body.Count == 0)
        {
            client.Grant(0, 1_000);
            await client.UntilAsync(() => client.Window == 0 || client[3].HasEnded);
        }
        Assert.False(client[1].HasEnded);
    }

    [Fact]
    public async Task Direct_requests_return_the_window_that_they_use()
    {
        // The smallest window that a host gives.
        await using var api = await RunningApi.OpenAsync(
            http: new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"], UnreadBytesMax = 1 });
        using var client = await StrictClient.ConnectAsync(api);
        var put = PutOf("k", new byte[16_000]);
        for (var stream = 1; stream < 60; stream += 2)
        {
            await client.UntilAsync(() => client.SendWindow >= put.Length);
            client.SendWindow -= put.Length;
            client.Frames.Call(stream, client.Frames.Block(PutPath, stream % 3 == 0 ? KestrelType : DirectType), put);
            await client.UntilAsync(() => client[stream].HasEnded);
        }
        Assert.Equal(30, api.Node.Writes);
    }

    [Fact]
    public async Task The_last_stream_of_a_shutdown_includes_direct_calls()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        client.Frames.Call(1, client.Frames.Block(PutPath, KestrelType), PutOf("k", []));
        client.Frames.Call(3, client.Frames.Block(PutPath), PutOf("k", []));
        await client.UntilAsync(() => client[1].HasEnded && client[3].HasEnded);
        await Task.WhenAll(api.Host.DisposeAsync().AsTask(), client.ClosedAsync());
        Assert.Equal((3, Http2Error.None), client.GoAway);
    }

    [Fact]
    public async Task A_client_that_has_sent_GOAWAY_still_gets_its_answers()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        client.Frames.Bytes.Headers(1, client.Frames.Block(PutPath), endsStream: false);
        client.Frames.Bytes.GoAway(0, Http2Error.None, []);
        await client.PingAsync();
        await client.PingAsync();
        client.Frames.Bytes.Frame(FrameType.Data, FrameFlags.EndStream, 1, PutOf("k", []));
        await client.UntilAsync(() => client[1].HasEnded);
        Assert.Equal("0", client[1].Fields["grpc-status"]);
    }

    [Fact]
    public async Task Requests_that_waited_for_Kestrel_are_served_without_further_input()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        // ":method: GET", ":scheme: http" and ":path: /" from the static table.
        byte[] get = [0x82, 0x86, 0x84];
        client.Frames.Bytes.Headers(1, [.. get, .. LongField()], endsStream: true);
        for (var stream = 3; stream < 100; stream += 2)
        {
            client.Frames.Bytes.Headers(stream, [.. get, .. LatestField(7)], endsStream: true);
        }
        await client.PingAsync();
        Assert.Null(client.GoAway);
    }

    [Fact]
    public async Task Frames_for_streams_that_are_closed_or_were_never_opened_leave_the_connection_open()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        client.Frames.Bytes.Reset(1, Http2Error.Cancel);
        foreach (var (stream, type) in new[] { (3, DirectType), (5, KestrelType), (7, DirectType) })
        {
            client.Frames.Bytes.Headers(stream, client.Frames.Block(PutPath, type), endsStream: false);
            client.Frames.Bytes.Frame(FrameType.Data, 0, stream, PutOf("k", []));
            await client.UntilAsync(() => client[stream].Reset is not null);
            Assert.Equal((Http2Error.None, "0"), (client[stream].Reset!.Value, client[stream].Fields["grpc-status"]));
        }
        foreach (var stream in new[] { 3, 5, 7 })
        {
            client.Frames.Bytes.Frame(FrameType.Data, FrameFlags.EndStream, stream, []);
            client.Grant(stream, 1);
            client.Frames.Bytes.Reset(stream, Http2Error.Cancel);
        }
        await client.PingAsync();
        Assert.Null(client.GoAway);
    }

    [Theory]
    [InlineData(DirectType)]
    [InlineData(KestrelType)]
    public async Task A_reduced_header_table_is_confirmed(string type)
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        client.Set(SettingId.HeaderTableSize, 0);
        await client.PingAsync();
        client.Frames.Call(1, client.Frames.Block(PutPath, type), PutOf("k", []));
        await client.UntilAsync(() => client[1].HasEnded);
        Assert.Equal("0", client[1].Fields["grpc-status"]);
    }

    [Fact]
    public async Task A_violation_closes_the_connection_with_its_code()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        client.Frames.Call(1, [0xff, 0x01], []);
        await client.ClosedAsync();
        Assert.Equal(Http2Error.Compression, client.GoAway!.Value.Code);
    }

    private static async Task FillAsync(RunningApi api)
    {
        foreach (var bytes in s_valueBytes)
        {
            using var client = await StrictClient.ConnectAsync(api);
            await client.PingAsync();
            client.Frames.Bytes.Headers(1, client.Frames.Block(PutPath), endsStream: false);
            foreach (var part in PutOf($"k{bytes}", ValueOf(bytes)).Chunk(FrameReader.FrameBytesMax))
            {
                client.Frames.Bytes.Frame(FrameType.Data, 0, 1, part);
            }
            await client.UntilAsync(() => client[1].HasEnded);
        }
    }

    private static byte[] ValueOf(int bytes) => [.. Enumerable.Range(0, bytes).Select(i => (byte)(i % 251))];

    private static void AssertValue(Response response, int valueBytes)
    {
        Assert.Equal(("200", "0"), (response.Fields[":status"], response.Fields["grpc-status"]));
        var range = RangeResponse.Parser.ParseFrom(response.Body.ToArray().AsSpan(GrpcFrame.PrefixBytes));
        Assert.True(range.Kvs.Single().Value.Span.SequenceEqual(ValueOf(valueBytes)));
    }

    private static void WriteHeaders(StrictClient client, int stream, byte[] block, Random random)
    {
        var cut = random.Next(block.Length + 1);
        client.Frames.Bytes.Frame(FrameType.Headers, FrameFlags.Padded, stream, [2, .. block[..cut], 0, 0]);
        client.Frames.Bytes.Frame(FrameType.Continuation, FrameFlags.EndHeaders, stream, block.AsSpan(cut));
    }

    private static void TakeRandomStep(StrictClient client, List<int> open, Dictionary<int, byte[]> unsent, Random random)
    {
        var stream = open[random.Next(open.Count)];
        switch (random.Next(100))
        {
            case 0:
                client.Frames.Bytes.Reset(stream, Http2Error.Cancel);
                open.Remove(stream);
                break;
            case < 50 when unsent.Remove(stream, out var rest):
                var cut = random.Next(2) == 0 ? rest.Length : random.Next(rest.Length);
                var flags = FrameFlags.Padded | (cut == rest.Length ? FrameFlags.EndStream : 0);
                client.Frames.Bytes.Frame(FrameType.Data, flags, stream, [1, .. rest[..cut], 0]);
                if (cut < rest.Length)
                {
                    unsent[stream] = rest[cut..];
                }
                break;
            case < 75 when client.Window < 50_000:
                client.Grant(0, random.Next(1, 20_000));
                break;
            case var _ when client.StreamWindow + client[stream].Granted - client[stream].Body.Count < 50_000:
                client.Grant(stream, random.Next(1, 20_000));
                break;
        }
    }
}
