using System.IO.Compression;
using Google.Protobuf;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>Compressed requests.</summary>
public sealed class GzipTests : IAsyncLifetime
{
    private const string PutPath = "/etcdserverpb.KV/Put";

    private static readonly (string, string) s_gzip = ("grpc-encoding", "gzip");

    private RunningApi _api = null!;

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Calls_and_streams_take_compressed_messages()
    {
        using var watch = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch", s_gzip);
        await watch.SendBytesAsync(GrpcClient.Frame(Compress(WatchStreamTests.CreateOf("k")), flag: 1));
        Assert.True((await watch.NextAsync()).Created);
        Assert.Equal(0, (await SendAsync(Compress(PutOf(100_000)))).Code);
        Assert.Equal(PutOf(100_000).Value, Assert.Single((await watch.NextAsync()).Events).Kv.Value);

        using var renewals = await _api.Client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive", s_gzip);
        await renewals.SendBytesAsync(GrpcClient.Frame(Compress(new LeaseKeepAliveRequest { ID = 7 }), flag: 1));
        Assert.Equal(7, (await renewals.NextAsync(LeaseKeepAliveResponse.Parser))!.ID);
    }

    [Fact]
    public async Task The_limit_applies_to_the_decompressed_message_whatever_length_it_claims()
    {
        var large = Compress(PutOf(3_000_000));
        Assert.Equal(8, (await SendAsync(large)).Code);
        Assert.Equal(13, (await SendAsync([.. large[..^4], 100, 0, 0, 0])).Code);
        Assert.Equal(0, _api.Node.Writes);
    }

    [Fact]
    public async Task A_cut_or_changed_message_changes_nothing()
    {
        var whole = Compress(PutOf(20));
        for (var length = 0; length < whole.Length; length++)
        {
            Assert.NotEqual(0, (await SendAsync(whole[..length])).Code);
        }
        whole[^5] ^= 1;
        Assert.Equal(13, (await SendAsync(whole)).Code);
        Assert.Equal(0, _api.Node.Writes);
    }

    [Fact]
    public async Task Another_encoding_is_refused() =>
        Assert.Equal(12, (await _api.Client.FailAsync(PutPath, PutOf(1), ("grpc-encoding", "snappy"))).Code);

    private static PutRequest PutOf(int bytes) =>
        new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8(new string('v', bytes)) };

    private static byte[] Compress(IMessage message)
    {
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionLevel.Fastest))
        {
            gzip.Write(message.ToByteArray());
        }
        return bytes.ToArray();
    }

    private async Task<GrpcEnding> SendAsync(byte[] compressed) =>
        (await _api.Client.SendAsync(PutPath, GrpcClient.Frame(compressed, flag: 1), s_gzip)).Ending;
}
