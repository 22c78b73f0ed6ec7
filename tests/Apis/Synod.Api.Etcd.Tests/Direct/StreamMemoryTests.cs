using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>The streams have 1 MiB: about 15 answers of 60,000 bytes, or 64 short answers of Kestrel.</summary>
public sealed class StreamMemoryTests : IAsyncLifetime
{
    private const string DirectType = "application/grpc";

    private RunningApi _api = null!;
    private int _stream = -1;

    public async ValueTask InitializeAsync()
    {
        _api = await RunningApi.OpenAsync(() => new EtcdApiOptions { OpenCallsMax = 32, AnswersBytesMax = 512 << 10 });
        await _api.Client.PutAsync("long", new string('v', 60_000));
    }

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [InlineData(DirectType, "long", 20)]
    [InlineData(KestrelType, "long", 20)]
    [InlineData(KestrelType, "missing", 80)]
    [Checklist("30")]
    public async Task The_client_with_the_most_unread_answers_is_disconnected(string type, string key, int calls)
    {
        using var modest = await ConnectAsync();
        var kept = await LeaveUnreadAsync(modest, type, "long");
        using var greedy = await ConnectAsync();
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            for (var call = 0; call < calls; call++)
            {
                await LeaveUnreadAsync(greedy, type, key);
            }
            await greedy.UntilAsync(() => false);
        });
        await ReadAsync(modest, kept);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(DirectType)]
    [InlineData(KestrelType)]
    [Checklist("30")]
    public async Task Answers_that_were_read_or_cancelled_no_longer_count(string type)
    {
        using var client = await ConnectAsync();
        for (var round = 0; round < 80; round++)
        {
            client.Frames.Bytes.Reset(await LeaveUnreadAsync(client, type, "long"), Http2Error.Cancel);
            await ReadAsync(client, await LeaveUnreadAsync(client, type, "long"));
        }
    }

    [Fact]
    [Checklist("30")]
    public void Stalled_clients_do_not_displace_one_with_many_watches()
    {
        var memory = new StreamMemory(1000);
        var watching = new Holder();
        memory.Report(watching, new StreamBytes(300, 0));
        var stalled = Enumerable.Range(0, 10).Select(_ => new Holder()).ToList();
        stalled.ForEach(holder => memory.Report(holder, new StreamBytes(100, 100)));
        Assert.False(watching.IsEvicted);
        Assert.Equal(3, stalled.Count(holder => holder.IsEvicted));
    }

    [Fact]
    [Checklist("30")]
    public async Task Answers_of_closed_connections_no_longer_count()
    {
        for (var round = 0; round < 10; round++)
        {
            using var closed = await ConnectAsync();
            await LeaveUnreadAsync(closed, KestrelType, "long");
            closed.Frames.Bytes.WindowUpdate(0, 0); // A protocol error, after which the node closes the connection.
            await closed.ClosedAsync();
        }
        using var client = await ConnectAsync();
        for (var call = 0; call < 12; call++)
        {
            await LeaveUnreadAsync(client, KestrelType, "long");
        }
        await ReadAsync(client, _stream);
    }

    private static async Task ReadAsync(StrictClient client, int stream)
    {
        client.Grant(0, 70_000);
        client.Grant(stream, 70_000);
        await client.UntilAsync(() => client[stream].HasEnded);
        Assert.Equal("0", client[stream].Fields["grpc-status"]);
    }

    private async Task<StrictClient> ConnectAsync()
    {
        var client = await StrictClient.ConnectAsync(_api);
        client.Set(SettingId.InitialWindowSize, 0);
        await client.UntilAsync(() => client.StreamWindow == 0);
        return client;
    }

    private async Task<int> LeaveUnreadAsync(StrictClient client, string type, string key)
    {
        client.Frames.Call(_stream += 2, client.Frames.Block(RangePath, type), RangeOf(key));
        await client.UntilAsync(() => client[_stream].Fields.Count > 0);
        return _stream;
    }

    private sealed class Holder : IStreamHolder
    {
        public bool IsEvicted { get; private set; }

        public void CountAnswer(int stream, int bytes) => throw new NotSupportedException();

        public void Evict() => IsEvicted = true;
    }
}
