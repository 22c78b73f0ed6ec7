using Google.Protobuf;
using Synod.Protocol.Etcd;

namespace Synod.Benchmark.Clients;

internal sealed class EtcdClient(Target target) : GrpcConnection(target), IClient<EtcdClient>
{
    public static Task<EtcdClient> ConnectAsync(Target target) => Task.FromResult(new EtcdClient(target));

    public static ByteString Key(string key) => ByteString.CopyFromUtf8(key);

    /// <summary>The end of the range of all keys with this prefix.</summary>
    public static ByteString EndOf(string prefix) => Key(prefix[..^1] + (char)(prefix[^1] + 1));

    public static PutRequest Put(string key, ReadOnlyMemory<byte> value, long lease = 0) =>
        new() { Key = Key(key), Value = UnsafeByteOperations.UnsafeWrap(value), Lease = lease };

    public Task<PutResponse> PutAsync(string key, ReadOnlyMemory<byte> value, long lease = 0) =>
        CallAsync<PutResponse>("/etcdserverpb.KV/Put", Put(key, value, lease));

    public Task<RangeResponse> GetAsync(string key, bool isSerializable = false) =>
        RangeAsync(new() { Key = Key(key), Serializable = isSerializable });

    public Task<RangeResponse> RangeAsync(RangeRequest range) =>
        CallAsync<RangeResponse>("/etcdserverpb.KV/Range", range);

    public Task<DeleteRangeResponse> DeleteAsync(string prefix) => CallAsync<DeleteRangeResponse>(
        "/etcdserverpb.KV/DeleteRange", new DeleteRangeRequest { Key = Key(prefix), RangeEnd = EndOf(prefix) });

    public Task<TxnResponse> CommitAsync(IEnumerable<Compare> conditions, IEnumerable<PutRequest> puts) =>
        CallAsync<TxnResponse>("/etcdserverpb.KV/Txn", new TxnRequest
        {
            Compare = { conditions },
            Success = { puts.Select(static put => new RequestOp { RequestPut = put }) },
        });

    public async Task<long> GrantAsync() =>
        (await CallAsync<LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { TTL = 3600 }))
            .ID;

    public Task RevokeAsync(long lease) =>
        CallAsync<LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = lease });

    public async Task<GrpcCall> WatchAsync(string key)
    {
        var watch = Open("/etcdserverpb.Watch/Watch");
        await AskAsync<WatchResponse>(watch, new WatchRequest { CreateRequest = new() { Key = Key(key) } });
        return watch;
    }
}
