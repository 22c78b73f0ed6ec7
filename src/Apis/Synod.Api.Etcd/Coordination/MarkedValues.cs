using Synod.Api.Etcd.Hosting;
using Synod.Coordination;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// Finds campaigns with a value that would let other clients hold the name beside the leader. The client libraries of
/// etcd campaign and proclaim with ordinary puts.
/// </summary>
internal static class MarkedValues
{
    public static GrpcStatus Refusal => new(GrpcCode.InvalidArgument, "election: " + QueueKeys.MarkRefusal);

    public static bool AreIn(TxnRequest request) => request.Success.Any(AreIn) || request.Failure.Any(AreIn);

    private static bool AreIn(RequestOp operation) => operation.RequestPut is { } put
        ? QueueKeys.IsMarkedByValue(put.Key.Span, put.Lease, put.Value.Span)
        : operation.RequestTxn is { } nested && AreIn(nested);
}
