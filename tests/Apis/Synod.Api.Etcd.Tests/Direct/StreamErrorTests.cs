using System.Text;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting.Http;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>A mistake in one request ends only its stream, because a proxy shares a connection among clients.</summary>
public sealed class StreamErrorTests : IAsyncLifetime
{
    private const string DirectType = "application/grpc";
    private const string WatchPath = "/etcdserverpb.Watch/Watch";
    private const int StreamsMax = 3;

    private RunningApi _api = null!;
    private StrictClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _api = await RunningApi.OpenAsync(
            http: new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"], StreamsPerConnectionMax = StreamsMax });
        _client = await StrictClient.ConnectAsync(_api);
        Open(1, WatchPath);
        await _client.UntilAsync(() => _client[1].Fields.Count > 0);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _api.DisposeAsync();
    }

    [Theory]
    [InlineData("name", "caf\u00e9")]
    [InlineData("name", "token\n")]
    [InlineData("name", "a\rb")]
    [InlineData("name", "a\0b")]
    [InlineData("Name", "x")]
    [InlineData("caf\u00e9", "x")]
    [InlineData("a\0b", "x")]
    [InlineData("", "x")]
    [InlineData("connection", "close")]
    [InlineData("proxy-connection", "close")]
    [InlineData("keep-alive", "5")]
    [InlineData("transfer-encoding", "chunked")]
    [InlineData("upgrade", "h2c")]
    [InlineData("te", "gzip")]
    [InlineData("content-length", "ten")]
    [InlineData("content-length", "99999999999999999999")]
    [InlineData(":authority", "after.a.regular.field")]
    public async Task A_malformed_field_resets_only_its_stream(string name, string value)
    {
        _client.Frames.Call(3, [.. _client.Frames.Block(PutPath), .. Field(name, value)], PutOf("k", []));
        await AssertOnlyResetAsync(3, Http2Error.Protocol);
        Assert.Equal(1, _api.Node.Writes);
    }

    [Theory]
    [InlineData(":path")]
    [InlineData(":status")]
    [InlineData(":unknown")]
    public async Task A_repeated_or_unknown_pseudo_field_resets_only_its_stream(string name)
    {
        _client.Frames.Call(3, [.. Field(name, "/"), .. _client.Frames.Block(PutPath)], PutOf("k", []));
        await AssertOnlyResetAsync(3, Http2Error.Protocol);
    }

    [Fact]
    public async Task A_second_length_resets_only_its_stream()
    {
        var length = Field("content-length", "8");
        _client.Frames.Call(3, [.. _client.Frames.Block(PutPath), .. length, .. length], PutOf("k", []));
        await AssertOnlyResetAsync(3, Http2Error.Protocol);
    }

    [Theory]
    [InlineData("name", "line\n", true)]
    [InlineData(":path", "/", true)]
    [InlineData("name", "x", false)]
    public async Task Malformed_trailers_reset_only_their_stream(string name, string value, bool endsStream)
    {
        Open(3, PutPath, KestrelType);
        _client.Frames.Bytes.Headers(3, Field(name, value), endsStream);
        await AssertOnlyResetAsync(3, Http2Error.Protocol);
    }

    [Theory]
    [InlineData("name", "caf\u00c3\u00a9\tin UTF-8")]
    [InlineData("a!#$%&'*+^`|~b", "")]
    [InlineData("host", "caf\u00e9\n")]
    public async Task An_unusual_field_is_served(string name, string value)
    {
        _client.Frames.Call(3, [.. _client.Frames.Block(PutPath), .. Field(name, value)], PutOf("k", []));
        await AssertServedAsync(3);
    }

    [Theory]
    [InlineData(1, 33_000)]
    [InlineData(10, 10_000)]
    [InlineData(500, 10)]
    public async Task Too_large_headers_fail_only_their_call(int fields, int valueBytes)
    {
        var more = Enumerable.Range(0, fields).SelectMany(i => Field($"f{i}", new string('x', valueBytes)));
        _client.Frames.Call(3, [.. _client.Frames.Block(PutPath), .. more], PutOf("k", []));
        await AssertTooLargeAsync();
    }

    [Fact]
    public async Task A_too_long_Huffman_value_fails_only_its_call()
    {
        // The code of the digit 0 is five zero bits, so these 25,000 bytes are 40,000 digits.
        var field = Field("f", new string('\0', 25_000));
        field[3] |= 0x80;
        _client.Frames.Call(3, [.. _client.Frames.Block(PutPath), .. field], PutOf("k", []));
        await AssertTooLargeAsync();
    }

    [Theory]
    [InlineData(DirectType, 0, Http2Error.Protocol)]
    [InlineData(KestrelType, 0, Http2Error.Protocol)]
    [InlineData(DirectType, int.MaxValue, Http2Error.FlowControl)]
    [InlineData(KestrelType, int.MaxValue, Http2Error.FlowControl)]
    public async Task A_wrong_window_update_resets_only_its_stream(string type, int bytes, uint code)
    {
        Open(3, PutPath, type);
        _client.Frames.Bytes.WindowUpdate(3, bytes);
        await AssertOnlyResetAsync(3, code);
    }

    [Theory]
    [InlineData(0, Http2Error.Protocol)]
    [InlineData(int.MaxValue, Http2Error.FlowControl)]
    public async Task A_wrong_window_update_of_the_connection_closes_it(int bytes, uint code)
    {
        _client.Frames.Bytes.WindowUpdate(0, bytes);
        await AssertClosedAsync(code);
    }

    [Theory]
    [InlineData(SettingId.EnablePush, 2, Http2Error.Protocol)]
    [InlineData(SettingId.InitialWindowSize, int.MinValue, Http2Error.FlowControl)]
    [InlineData(SettingId.MaxFrameSize, FrameReader.FrameBytesMax - 1, Http2Error.Protocol)]
    [InlineData(SettingId.MaxFrameSize, FrameHeader.LengthMax + 1, Http2Error.Protocol)]
    public async Task A_setting_out_of_range_closes_the_connection_with_its_code(ushort id, int value, uint code)
    {
        _client.Set(id, value);
        await AssertClosedAsync(code);
    }

    [Theory]
    [InlineData(DirectType)]
    [InlineData(KestrelType)]
    public async Task A_setting_that_overflows_the_window_of_a_stream_closes_the_connection(string type)
    {
        Open(3, PutPath, type);
        _client.Frames.Bytes.WindowUpdate(3, int.MaxValue - PeerSettings.WindowBytesInitial);
        await _client.PingAsync();
        Assert.Null(_client[3].Reset);
        _client.Set(SettingId.InitialWindowSize, PeerSettings.WindowBytesInitial + 1);
        await AssertClosedAsync(Http2Error.FlowControl);
    }

    [Theory]
    [InlineData(DirectType)]
    [InlineData(KestrelType)]
    public async Task Streams_of_both_kinds_count_towards_the_limit_until_they_are_reset(string type)
    {
        _api.Node.Open.Reset();
        _client.Frames.Call(3, _client.Frames.Block(RangePath), RangeOf("k"));
        Open(5, PutPath);
        Open(7, PutPath, type);
        // The node still has the cancelled call, but the client may use its place.
        _client.Frames.Bytes.Reset(3, Http2Error.Cancel);
        _client.Frames.Call(9, _client.Frames.Block(PutPath, type), PutOf("k", []));
        await _client.PingAsync();
        _api.Node.Open.Set();
        Assert.Equal(Http2Error.RefusedStream, _client[7].Reset);
        await AssertServedAsync(9);
    }

    private static byte[] Field(string name, string value)
    {
        var block = new PooledBuffer();
        HpackLiteral.Write(block, Encoding.Latin1.GetBytes(name), Encoding.Latin1.GetBytes(value));
        return block.Written.ToArray();
    }

    private void Open(int stream, string path, string type = DirectType) =>
        _client.Frames.Bytes.Headers(stream, _client.Frames.Block(path, type), endsStream: false);

    private async Task AssertTooLargeAsync()
    {
        await _client.UntilAsync(() => _client[3].HasEnded);
        Assert.Equal("431", _client[3].Fields[":status"]);
        await AssertConnectionServesAsync();
    }

    private async Task AssertOnlyResetAsync(int stream, uint code)
    {
        await _client.UntilAsync(() => _client[stream].Reset is not null);
        Assert.Equal(code, _client[stream].Reset);
        await AssertConnectionServesAsync();
    }

    private async Task AssertConnectionServesAsync()
    {
        _client.Frames.Call(101, _client.Frames.Block(PutPath, KestrelType), PutOf("k", []));
        await AssertServedAsync(101);
    }

    private async Task AssertServedAsync(int stream)
    {
        await _client.UntilAsync(() => _client[stream].HasEnded || _client[stream].Reset is not null);
        Assert.Equal("0", _client[stream].Fields["grpc-status"]);
        Assert.Equal((null, false, null), (_client.GoAway, _client[1].HasEnded, _client[1].Reset));
    }

    private async Task AssertClosedAsync(uint code)
    {
        await _client.ClosedAsync();
        Assert.Equal(code, _client.GoAway!.Value.Code);
    }
}
