using System.Buffers;
using Google.Protobuf;
using Synod.Api.Etcd.Streaming;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Paxos;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

public sealed class RangeStreamTests : IAsyncLifetime
{
    private const string Kv = "/etcdserverpb.KV/";
    private const int ShortKeys = 12_000;
    private const int LongKeys = 24;
    private const int LongValueBytes = 400_000;

    private RunningApi _api = null!;

    public async ValueTask InitializeAsync()
    {
        _api = await RunningApi.OpenAsync(static () => new() { ClientReadMax = Deadlines.Call });
        await OnStoreAsync(static store =>
        {
            for (var key = 0; key < ShortKeys; key++)
            {
                Put(store, $"short/{key:D5}", key % 100);
            }
            for (var key = 0; key < LongKeys; key++)
            {
                Put(store, $"long/{key:D2}", LongValueBytes);
            }
            return true;
        });
    }

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task The_merged_messages_equal_the_answer_of_a_range()
    {
        var deletion = new DeleteRangeRequest { Key = Text("short/01"), RangeEnd = Text("short/10") };
        await _api.Client.CallAsync(Kv + "DeleteRange", deletion, DeleteRangeResponse.Parser);
        var random = new Random(1);
        for (var round = 0; round < 40; round++)
        {
            var request = new RangeRequest
            {
                Key = Text(Pick("long/22", "short/", "short/00500", "short/05")),
                RangeEnd = Text(Pick("", "\0", "short/11", "a")),
                Limit = Pick(0, 0, 1, 2500, ShortKeys),
                Revision = Pick(0, 0, 7000, ShortKeys + LongKeys),
                KeysOnly = Pick(false, false, true),
                CountOnly = Pick(false, false, false, true),
                Serializable = Pick(false, true),
            };
            var messages = await StreamAsync(request);

            var merged = new RangeResponse();
            messages.ForEach(merged.MergeFrom);
            var expected = await _api.Client.CallAsync(Kv + "Range", request, RangeResponse.Parser);
            Assert.True(expected.Equals(merged), request.ToString());
            Assert.All(messages[..^1], static message => Assert.True(
                message is { Header: null, Count: 0, More: false, Kvs.Count: > 0 }));
        }

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    [Fact]
    public async Task A_message_ends_with_the_first_key_above_its_length()
    {
        var messages = await StreamAsync(new RangeRequest { Key = Text("\0"), RangeEnd = Text("\0") });

        Assert.Equal(ShortKeys + LongKeys, messages.Sum(static message => message.Kvs.Count));
        Assert.All(messages, static message => Assert.InRange(
            message.Kvs.SkipLast(1).Sum(static key => key.CalculateSize()), 0, RangeParts.MessageBytes));
    }

    [Fact]
    public async Task A_slow_reader_keeps_its_revision_and_then_releases_it()
    {
        using var slow = await _api.Client.OpenWithAsync(Kv + "RangeStream", LongOnes());
        await DeleteAndCompactAsync();

        var merged = await ReadRestAsync(slow);

        Assert.Equal(0, slow.Ending.Code);
        Assert.Equal((LongKeys, ShortKeys + LongKeys + 1), (merged.Count, merged.Header.Revision));
        Assert.Equal(LongKeys, merged.Kvs.Count(static key => key.Value.Length == LongValueBytes));
        await AssertNothingIsHeldAsync();
    }

    [Fact]
    public async Task A_reader_that_leaves_releases_its_revision()
    {
        using (await _api.Client.OpenWithAsync(Kv + "RangeStream", LongOnes()))
        {
            await DeleteAndCompactAsync();
        }
        await AssertNothingIsHeldAsync();
    }

    [Fact]
    public async Task A_stream_whose_versions_are_taken_back_ends_as_compacted()
    {
        using var slow = await _api.Client.OpenWithAsync(Kv + "RangeStream", LongOnes());
        await DeleteAndCompactAsync();
        await OnStoreAsync(static store =>
        {
            store.Holds.RevokeCompacted();
            return store.Reclaim(int.MaxValue);
        });

        var merged = await ReadRestAsync(slow);

        Assert.Equal("etcdserver: mvcc: required revision has been compacted", slow.Ending.Message);
        Assert.Null(merged.Header);
    }

    [Theory]
    [InlineData("""{ "key": "YQ==", "sortOrder": "DESCEND" }""", 12, "custom sort orders")]
    [InlineData("""{ "key": "YQ==", "minModRevision": 2 }""", 12, "revision filters")]
    [InlineData("""{ "key": "YQ==", "revision": 99999 }""", 11, "future revision")]
    [InlineData("{}", 3, "key is not provided")]
    public async Task It_refuses_what_etcd_refuses(string request, int code, string reason)
    {
        var (ending, messages) = await _api.Client.SendAsync(
            Kv + "RangeStream", GrpcClient.Frame(RangeRequest.Parser.ParseJson(request).ToByteArray()));

        Assert.Equal(code, ending.Code);
        Assert.Contains(reason, ending.Message, StringComparison.Ordinal);
        Assert.Empty(messages);
    }

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    private static RangeRequest LongOnes() => new() { Key = Text("long/"), RangeEnd = Text("long0") };

    private static void Put(OrderedStore store, string key, int valueBytes)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        writer.Put(new PutOperation { Key = Text(key).Span, Value = new byte[valueBytes] });
        store.Apply(Slot.Zero, command.WrittenSpan, wantOutcome: false);
    }

    private static async Task<RangeResponse> ReadRestAsync(GrpcDuplex stream)
    {
        var merged = new RangeResponse();
        while (await stream.NextAsync(RangeStreamResponse.Parser) is { } message)
        {
            merged.MergeFrom(message.RangeResponse);
        }
        return merged;
    }

    private async Task<List<RangeResponse>> StreamAsync(RangeRequest request)
    {
        var (ending, messages) =
            await _api.Client.SendAsync(Kv + "RangeStream", GrpcClient.Frame(request.ToByteArray()));
        Assert.Equal(0, ending.Code);
        return [.. messages.Select(static message => RangeStreamResponse.Parser.ParseFrom(message).RangeResponse)];
    }

    private async Task<T> OnStoreAsync<T>(Func<OrderedStore, T> action) =>
        (await _api.Node.ReadAsync(Caller.Anonymous, false, static (_, _) => true, action)).Value;

    private async Task DeleteAndCompactAsync()
    {
        var deletion = new DeleteRangeRequest { Key = Text("long/"), RangeEnd = Text("long0") };
        await _api.Client.CallAsync(Kv + "DeleteRange", deletion, DeleteRangeResponse.Parser);
        var revision = (await _api.Client.PutAsync("z", "")).Header.Revision;
        await _api.Client.CallAsync(
            Kv + "Compact", new CompactionRequest { Revision = revision }, CompactionResponse.Parser);
    }

    private Task AssertNothingIsHeldAsync() => Eventually.HoldsAsync(() => OnStoreAsync(static store =>
    {
        store.Holds.RevokeUnused();
        store.Reclaim(int.MaxValue);
        return !store.HasWaste;
    }));
}
