using Synod.Api.Etcd.Direct;
using Synod.Protocol.Etcd;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>Which work may run on the thread for socket events.</summary>
public sealed class InlineCallTests : IAsyncLifetime
{
    private RunningApi _api = null!;
    private StrictClient _client = null!;
    private int _stream = -1;

    public async ValueTask InitializeAsync()
    {
        _api = await RunningApi.OpenAsync();
        _client = await StrictClient.ConnectAsync(_api);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _api.DisposeAsync();
    }

    [Fact]
    public async Task Single_calls_run_inline_and_leave_the_thread_from_time_to_time()
    {
        await PutAsync();
        Assert.True(_api.Node.WasLastWriteFromPool);
        await PutUntilAsync(isFromPool: false);
        for (var puts = 0; puts < 32 && !_api.Node.WasLastWriteFromPool; puts++)
        {
            await PutAsync();
        }
        Assert.True(_api.Node.WasLastWriteFromPool);
        await PutUntilAsync(isFromPool: false);
    }

    [Fact]
    public async Task Idle_streams_are_no_load()
    {
        using var other = await StrictClient.ConnectAsync(_api);
        var path = "/etcdserverpb.Lease/LeaseKeepAlive";
        for (var stream = 1; stream <= 7; stream += 2)
        {
            other.Frames.Bytes.Headers(stream, other.Frames.Block(path), endsStream: false);
            other.Frames.Bytes.Frame(FrameType.Data, 0, stream, Message(new LeaseKeepAliveRequest { ID = 1 }));
            await other.UntilAsync(() => other[stream].Body.Count > 0);
        }
        await PutUntilAsync(isFromPool: false);
    }

    [Fact]
    public async Task A_long_request_is_parsed_on_the_pool_even_if_its_last_byte_comes_alone()
    {
        await PutUntilAsync(isFromPool: false);
        var message = PutOf("k", new byte[10_000]);
        _client.Frames.Bytes.Headers(_stream += 2, _client.Frames.Block(PutPath), endsStream: false);
        _client.Frames.Bytes.Frame(FrameType.Data, 0, _stream, message.AsSpan(..^1));
        for (var pings = 0; pings < 3; pings++)
        {
            await _client.PingAsync();
        }
        _client.Frames.Bytes.Frame(FrameType.Data, FrameFlags.EndStream, _stream, message.AsSpan(^1));
        await _client.UntilAsync(() => _client[_stream].HasEnded);
        Assert.True(_api.Node.WasLastWriteFromPool);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_run_inline_again_after_a_long_request_in_parts(bool isCancelled)
    {
        var message = PutOf("k", new byte[10_000]);
        _client.Frames.Bytes.Headers(_stream += 2, _client.Frames.Block(PutPath), endsStream: false);
        _client.Frames.Bytes.Frame(FrameType.Data, 0, _stream, message.AsSpan(..5_000));
        if (isCancelled)
        {
            _client.Frames.Bytes.Reset(_stream, Http2Error.Cancel);
        }
        else
        {
            _client.Frames.Bytes.Frame(FrameType.Data, FrameFlags.EndStream, _stream, message.AsSpan(5_000..));
        }
        await PutUntilAsync(isFromPool: false);
    }

    [Fact]
    public async Task A_long_request_is_parsed_on_the_pool()
    {
        await PutUntilAsync(isFromPool: false);
        await PutAsync(valueBytes: 3_000);
        Assert.True(_api.Node.WasLastWriteFromPool);
    }

    [Fact]
    public async Task A_connection_that_writes_stays_inline_while_the_node_has_many_calls()
    {
        using var other = await StrictClient.ConnectAsync(_api);
        for (var stream = 1; stream <= 5; stream += 2)
        {
            other.Frames.Bytes.Headers(stream, other.Frames.Block(RangePath), endsStream: false);
        }
        await other.PingAsync();
        await PutUntilAsync(isFromPool: false);
    }

    [Fact]
    public async Task Writes_are_parsed_on_the_pool_while_the_node_has_hundreds_of_calls()
    {
        await PutUntilAsync(isFromPool: false);
        using var other = await StrictClient.ConnectAsync(_api);
        for (var stream = 1; stream < 600; stream += 2)
        {
            other.Frames.Bytes.Headers(stream, other.Frames.Block(RangePath), endsStream: false);
        }
        await other.PingAsync();
        for (var puts = 0; puts < 20; puts++)
        {
            await PutAsync();
            Assert.True(_api.Node.WasLastWriteFromPool);
        }
    }

    [Fact]
    public async Task After_a_read_a_call_is_parsed_on_the_pool_while_other_connections_keep_the_node_busy()
    {
        await PutUntilAsync(isFromPool: false);
        _client.Frames.Call(_stream += 2, _client.Frames.Block(RangePath), RangeOf("k"));
        await _client.UntilAsync(() => _client[_stream].HasEnded);
        using var other = await StrictClient.ConnectAsync(_api);
        _api.Node.Open.Reset();
        for (var stream = 1; stream <= 5; stream += 2)
        {
            other.Frames.Call(stream, other.Frames.Block(RangePath), RangeOf("k"));
        }
        await other.PingAsync();
        _client.Frames.Call(_stream += 2, _client.Frames.Block(PutPath), PutOf("k", []));
        await _client.PingAsync();
        var wasFromPool = _api.Node.WasLastWriteFromPool;
        _api.Node.Open.Set();
        Assert.True(wasFromPool);
    }

    private async Task PutUntilAsync(bool isFromPool)
    {
        // The client's deadline ends this loop. A request that arrives before the next read begins stays on the pool.
        do
        {
            await PutAsync();
        }
        while (_api.Node.WasLastWriteFromPool != isFromPool);
    }

    private async Task PutAsync(int valueBytes = 0)
    {
        _client.Grant(0, 1_000);
        _client.Frames.Call(_stream += 2, _client.Frames.Block(PutPath), PutOf("k", new byte[valueBytes]));
        await _client.UntilAsync(() => _client[_stream].HasEnded);
        Assert.Equal("0", _client[_stream].Fields["grpc-status"]);
    }
}
