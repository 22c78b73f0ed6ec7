using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Coordination;

/// <summary>Implements the service <c>Lock</c>.</summary>
internal sealed class LockService(OwnershipQueue queue, ApiIdentity identity)
{
    private static readonly GrpcStatus Lost = new(GrpcCode.Unknown, "mutex: session is expired");

    public static GrpcMethod[] MethodsOf(GrpcService service, Func<Caller, LockService> of) =>
    [
        service.Waiting(
            "Lock", LockRequest.Parser, (request, call, ends) => of(call.Caller).LockAsync(request, ends),
            static request => AuditObject.Of("name", request.Name.Span), waitsForOthers: true),
        service.Waiting(
            "Unlock", UnlockRequest.Parser, (request, call, _) => of(call.Caller).UnlockAsync(request),
            static request => AuditObject.Of("key", request.Key.Span)),
    ];

    /// <summary>Waits until the caller owns the lock.</summary>
    public async Task<IMessage> LockAsync(LockRequest request, CancellationToken cancelled)
    {
        var holder = await queue.AcquireAsync(request.Name.Memory, request.Lease, default, Lost, cancelled)
            .ConfigureAwait(false);
        return new LockResponse
        {
            Header = identity.Now.Header(holder.Revision),
            Key = UnsafeByteOperations.UnsafeWrap(holder.Key),
        };
    }

    public async Task<IMessage> UnlockAsync(UnlockRequest request)
    {
        var outcome = await queue.Store.WriteAsync<DeleteOutcome>(
            writer => writer.DeleteRange(new DeleteOperation { Key = request.Key.Span })).ConfigureAwait(false);
        return new UnlockResponse { Header = identity.Now.Header(outcome.Revision) };
    }
}
