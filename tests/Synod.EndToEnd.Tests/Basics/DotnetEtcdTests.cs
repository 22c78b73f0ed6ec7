using System.Threading.Channels;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;

namespace Synod.EndToEnd.Tests.Basics;

/// <summary>The NuGet package <c>dotnet-etcd</c>, unchanged, against three real processes.</summary>
public sealed class DotnetEtcdTests(ITestOutputHelper output)
{
    [Claim("1")]
    [Fact]
    public async Task The_NuGet_client_dotnet_etcd_works_unchanged()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        using var client = new EtcdClient(
            cluster.Endpoints, configureChannelOptions: static options =>
                options.Credentials = ChannelCredentials.Insecure);
        using var deadline = new CancellationTokenSource(TestCluster.Patience);
        var stop = deadline.Token;

        var put = await client.PutAsync("a/1", "one", cancellationToken: stop);
        await client.PutAsync("a/2", "two", cancellationToken: stop);
        Assert.Equal("one", await client.GetValAsync("a/1", cancellationToken: stop));
        Assert.Equal(["one", "two"], (await client.GetRangeValAsync("a/", cancellationToken: stop)).Values.Order());

        var seen = Channel.CreateUnbounded<string>();
        var past = new WatchRequest
        {
            CreateRequest = new WatchCreateRequest
            {
                Key = ByteString.CopyFromUtf8("a/1"),
                StartRevision = put.Header.Revision,
            },
        };
        await client.WatchAsync(past, (WatchResponse response) =>
        {
            foreach (var change in response.Events)
            {
                seen.Writer.TryWrite(change.Kv.Value.ToStringUtf8());
            }
        }, cancellationToken: stop);
        Assert.Equal("one", await seen.Reader.ReadAsync(stop));

        Assert.True((await client.TransactionAsync(PutIf("a/1", "one", "three"), cancellationToken: stop)).Succeeded);
        Assert.False((await client.TransactionAsync(PutIf("a/1", "one", "four"), cancellationToken: stop)).Succeeded);
        Assert.Equal("three", await seen.Reader.ReadAsync(stop));

        var lease = await client.LeaseGrantAsync(new LeaseGrantRequest { TTL = 60 }, cancellationToken: stop);
        var mortal = new PutRequest
        {
            Key = ByteString.CopyFromUtf8("mortal"),
            Value = ByteString.CopyFromUtf8("x"),
            Lease = lease.ID,
        };
        await client.PutAsync(mortal, cancellationToken: stop);
        var held = await client.LockAsync("door", lease.ID, cancellationToken: stop);
        var other = await client.LeaseGrantAsync(new LeaseGrantRequest { TTL = 60 }, cancellationToken: stop);
        var waiting = client.LockAsync("door", other.ID, cancellationToken: stop);
        Assert.Equal("x", await client.GetValAsync("mortal", cancellationToken: stop));
        Assert.False(waiting.IsCompleted);
        await client.UnlockAsync(held.Key.ToStringUtf8(), cancellationToken: stop);
        await client.UnlockAsync((await waiting).Key.ToStringUtf8(), cancellationToken: stop);
        await client.LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease.ID }, cancellationToken: stop);
        Assert.Equal("", await client.GetValAsync("mortal", cancellationToken: stop));
    }

    /// <summary>Puts a value if the key has the expected one.</summary>
    private static TxnRequest PutIf(string key, string expected, string value) => new()
    {
        Compare =
        {
            new Compare
            {
                Key = ByteString.CopyFromUtf8(key),
                Target = Compare.Types.CompareTarget.Value,
                Value = ByteString.CopyFromUtf8(expected),
            },
        },
        Success =
        {
            new RequestOp
            {
                RequestPut = new PutRequest
                {
                    Key = ByteString.CopyFromUtf8(key),
                    Value = ByteString.CopyFromUtf8(value),
                },
            },
        },
    };
}
