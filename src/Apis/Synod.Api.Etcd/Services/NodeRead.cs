using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Services;

/// <summary>A read of the node itself that can be awaited. It checks no rights, so it must not return keys.</summary>
internal static class NodeRead
{
    /// <summary>Runs the read on the node. A failure is returned as a status.</summary>
    public static async Task<GrpcStatus> RunAsync(INode node, bool linearizable, Action<OrderedStore> read)
    {
        var answer = await node.ReadAsync(Caller.Anonymous, linearizable, static (_, _) => true, store =>
        {
            read(store);
            return GrpcStatus.Ok;
        }).ConfigureAwait(false);
        return answer.Failure is { } failure ? EtcdErrors.Of(failure) : answer.Value;
    }
}
