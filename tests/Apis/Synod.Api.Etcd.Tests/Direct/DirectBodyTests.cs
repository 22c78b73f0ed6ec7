using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>Watches get their headers and trailers from Kestrel, and their data from the splitter.</summary>
public sealed class DirectBodyTests
{
    private const string WatchPath = "/etcdserverpb.Watch/Watch";

    private static readonly int[] s_valueBytes = [1, 10, 10, 3_000, 16_400, 300_000];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Watches_get_all_events_in_order_within_random_windows()
    {
        await using var api = await RunningApi.OpenAsync();
        for (var seed = 0; seed < 8; seed++)
        {
            var random = new Random(seed);
            using var client = await StrictClient.ConnectAsync(api);
            client.Set(SettingId.InitialWindowSize, random.Next(3) * 20_000);
            int[] streams = [1, 3, 5];
            foreach (var stream in streams)
            {
                Watch(client, stream);
                client.Grant(stream, 100); // Kestrel can get this update before the body is taken over.
            }
            await client.UntilAsync(() => streams.All(stream => ResponsesOf(client[stream]).Count == 1));
            var lengths = random.GetItems(s_valueBytes, 12);
            var unsent = new Queue<int>(lengths);
            while (streams.Any(stream => LengthsOf(client[stream]).Count() < lengths.Length))
            {
                if (random.Next(3) == 0 && unsent.TryDequeue(out var length))
                {
                    await PutAsync(api, length);
                }
                if (random.Next(10) == 0)
                {
                    client.Set(SettingId.InitialWindowSize, random.Next(3) * 20_000);
                }
                client.Grant(0, random.Next(1, client.Window < 100_000 ? 100_000 : 2));
                client.Grant(random.GetItems(streams, 1)[0], random.Next(1, 100_000));
                await client.PingAsync();
            }
            Assert.All(streams, stream => Assert.Equal(lengths, LengthsOf(client[stream])));
        }
    }

    [Fact]
    public async Task A_short_fragment_does_not_overtake_a_long_one()
    {
        await using var api = await RunningApi.OpenAsync(static () => new() { WatchFragmentBytes = 20_000 });
        await PutAsync(api, 30_000);
        await PutAsync(api, 10);
        using var watch = await api.Client.OpenAsync(WatchPath);
        for (var round = 0; round < 20; round++)
        {
            await watch.SendAsync(
                WatchStreamTests.CreateOf("k", also: static each => (each.StartRevision, each.Fragment) = (1, true)));
            Assert.True((await watch.NextAsync()).Created);
            Assert.Equal(30_000, Assert.Single((await watch.NextAsync()).Events).Kv.Value.Length);
            Assert.Equal(10, Assert.Single((await watch.NextAsync()).Events).Kv.Value.Length);
        }
    }

    [Fact]
    public async Task A_larger_initial_window_resumes_a_watch_while_another_one_goes_on()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        client.Set(SettingId.InitialWindowSize, 0);
        Watch(client, 1);
        Watch(client, 3);
        client.Grant(3, 1_000);
        await client.UntilAsync(() => ResponsesOf(client[3]).Count == 1);
        await PutAsync(api, 10);
        await client.UntilAsync(() => LengthsOf(client[3]).Any());
        Assert.Empty(client[1].Body);
        client.Set(SettingId.InitialWindowSize, 1_000);
        await client.UntilAsync(() => ResponsesOf(client[1]).Count > 0);
    }

    [Fact]
    public async Task The_trailers_follow_the_data_that_waits_for_a_window()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        await StallAsync(api, client);
        client.Frames.Bytes.Frame(FrameType.Data, 0, 1, [0, 0, 0, 0, 1, 0xff]); // No valid request.
        await client.PingAsync();
        client.Grant(1, 10_000);
        await client.UntilAsync(() => client[1].HasEnded);
        Assert.Equal([5_000], LengthsOf(client[1]));
        Assert.NotEqual("0", client[1].Fields["grpc-status"]);
    }

    [Fact]
    public async Task A_reset_discards_the_waiting_data()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        await StallAsync(api, client);
        client.Frames.Bytes.Reset(1, Http2Error.Cancel);
        client.Set(SettingId.InitialWindowSize, 20_000);
        Watch(client, 3);
        await client.UntilAsync(() => ResponsesOf(client[3]).Count == 1);
        await PutAsync(api, 10);
        await client.UntilAsync(() => LengthsOf(client[3]).Any());
        Assert.Equal(1_000, client[1].Body.Count);
    }

    [Fact]
    public async Task A_window_above_the_limit_resets_only_its_stream()
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        Watch(client, 1);
        await client.UntilAsync(() => ResponsesOf(client[1]).Count == 1);
        client.Grant(1, int.MaxValue);
        await client.UntilAsync(() => client[1].Reset is not null);
        Assert.Equal(Http2Error.FlowControl, client[1].Reset);
        await client.PingAsync();
    }

    [Fact]
    public void Bytes_are_written_at_once_only_after_the_headers_within_the_windows_and_in_turn()
    {
        var output = new ClientOutput();
        var (body, other) = (new DirectBody(1, output), new DirectBody(3, output));
        Assert.False(body.TryWrite([1]));
        body.Begin();
        other.Begin();
        Assert.True(body.TryWrite([2]));
        _ = other.Add(new byte[] { 3 });
        Assert.False(body.TryWrite([4]));
        output.Fill();
        body.Grant(2 - PeerSettings.WindowBytesInitial);
        Assert.False(body.TryWrite([5, 5]));
        Assert.True(body.TryWrite([6]));
        other.End();
        Assert.False(other.TryWrite([7]));
        Assert.Equal([2, 3, 6], Parse(output.Bytes.Written).Select(static frame => frame.Payload.Single()));
    }

    [Fact]
    [Checklist("30")]
    public void Many_busy_watches_delay_the_other_streams_by_one_turn_and_take_turns_themselves()
    {
        const int Watches = 100;
        const int Renewal = 1001;
        var output = new ClientOutput();
        var kestrel = new KestrelRelay(output, new PooledBuffer());
        kestrel.Take(new FrameHeader(0, FrameType.Settings, 0, 0), []);
        output.Bytes.Return();
        var streams = Enumerable.Range(0, Watches).Select(static i => (2 * i) + 1).ToList();
        foreach (var body in streams.Select(stream => new DirectBody(stream, output)))
        {
            body.Begin();
            _ = body.Add(new byte[2 * FrameReader.FrameBytesMax]);
        }
        kestrel.Take(new FrameHeader(1, FrameType.Data, 0, Renewal), [0]);
        output.Grant(1 << 30);
        List<int> sent = [];
        while (output.HasSources)
        {
            output.Fill();
            sent.AddRange(Parse(output.Bytes.Written).Select(static frame => frame.Header.StreamId));
            output.Bytes.Return();
        }
        Assert.Equal([streams[0], Renewal, .. streams[1..], .. streams], sent);
    }

    [Fact]
    public async Task A_watch_that_ends_leaves_the_queue_although_the_connection_has_no_window()
    {
        var output = new ClientOutput();
        output.Data(1, new byte[output.Window], 0);
        output.Bytes.Return();
        var (first, second) = (new DirectBody(1, output), new DirectBody(3, output));
        first.Begin();
        second.Begin();
        var sent = Task.WhenAll(first.Add(new byte[1]), second.Add(new byte[1]));
        output.Fill();
        second.End();
        output.Fill();
        Assert.True(output.HasSources);
        first.End();
        output.Fill();
        Assert.False(output.HasSources);
        Assert.DoesNotContain(true, await sent);
    }

    /// <summary>Opens the watch of stream 1, and gives it a window for only a part of its event.</summary>
    private static async Task StallAsync(RunningApi api, StrictClient client)
    {
        client.Set(SettingId.InitialWindowSize, 1_000);
        Watch(client, 1);
        await client.UntilAsync(() => ResponsesOf(client[1]).Count == 1);
        await PutAsync(api, 5_000);
        await client.UntilAsync(() => client[1].Body.Count == 1_000);
    }

    private static void Watch(StrictClient client, int stream)
    {
        client.Frames.Bytes.Headers(stream, client.Frames.Block(WatchPath), endsStream: false);
        client.Frames.Bytes.Frame(FrameType.Data, 0, stream, Message(
            new WatchRequest { CreateRequest = new() { Key = ByteString.CopyFromUtf8("k") } }));
    }

    private static async Task PutAsync(RunningApi api, int length)
    {
        using var client = await StrictClient.ConnectAsync(api);
        await client.PingAsync();
        client.Frames.Bytes.Headers(1, client.Frames.Block(PutPath), endsStream: false);
        foreach (var part in PutOf("k", new byte[length]).Chunk(FrameReader.FrameBytesMax))
        {
            client.Frames.Bytes.Frame(FrameType.Data, 0, 1, part);
        }
        await client.UntilAsync(() => client[1].HasEnded);
    }

    private static IEnumerable<int> LengthsOf(Response response) =>
        ResponsesOf(response).SelectMany(static each => each.Events).Select(static each => each.Kv.Value.Length);

    private static List<WatchResponse> ResponsesOf(Response response)
    {
        List<WatchResponse> complete = [];
        var rest = CollectionsMarshal.AsSpan(response.Body);
        while (rest.Length >= GrpcFrame.PrefixBytes
            && GrpcFrame.PrefixBytes + BinaryPrimitives.ReadInt32BigEndian(rest[1..]) is var end && end <= rest.Length)
        {
            complete.Add(WatchResponse.Parser.ParseFrom(rest[GrpcFrame.PrefixBytes..end]));
            rest = rest[end..];
        }
        return complete;
    }
}
