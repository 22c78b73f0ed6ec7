using Synod.Api.Etcd.Hosting;
using Synod.Coordination;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// A leader that resumes its election gives its key another lease. If the key is named after a short lease id, it
/// then looks like data, and other clients would elect a second leader. So this change is refused.
/// </summary>
internal static class ResumedElections
{
    public static GrpcStatus Refusal => new(
        GrpcCode.FailedPrecondition,
        "election: with this lease, other clients would take the leader's key for data; resign and campaign again");

    /// <summary>
    /// The lease after which a key is named, if the key is no candidate with a new lease. Otherwise 0.
    /// </summary>
    public static long LostLeaseOf(ReadOnlySpan<byte> key, long newLease) =>
        key.LastIndexOf((byte)'/') is >= 0 and var end && !QueueKeys.IsCandidate(key[(end + 1)..], newLease)
            ? QueueKeys.LeaseOf(key[(end + 1)..])
            : 0;

    /// <summary>
    /// Wraps the transaction with which etcd's clients proclaim, because data can have the same form. The result
    /// succeeds without an effect if the key is a candidate. Otherwise it runs the request.
    /// </summary>
    /// <returns>Null if the request cannot turn a leader into data.</returns>
    public static TxnRequest? Guard(TxnRequest request) =>
        request is
        {
            Compare: [{ Target: Compare.Types.CompareTarget.Create, CreateRevision: > 0 } fence],
            Success: [{ RequestPut: { IgnoreLease: false } put }],
            Failure: [],
        }
        && fence.Key == put.Key && LostLeaseOf(put.Key.Span, put.Lease) is not 0 and var lease
            ? new TxnRequest
            {
                Compare =
                {
                    fence, new Compare { Key = put.Key, Target = Compare.Types.CompareTarget.Lease, Lease = lease },
                },
                Failure = { new RequestOp { RequestTxn = request } },
            }
            : null;
}
