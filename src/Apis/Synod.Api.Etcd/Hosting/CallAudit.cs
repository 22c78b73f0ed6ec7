using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue.Reads;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Translates the ends of calls for the <see cref="AuditTrail"/>.</summary>
internal static class CallAudit
{
    private static readonly Dictionary<GrpcStatus, AuditResult> s_results = Enum.GetValues<Failure>()
        .DistinctBy(EtcdErrors.Of).ToDictionary(EtcdErrors.Of, static failure => AuditClient.ResultOf(failure));

    public static AuditResult ResultOf(GrpcStatus status) =>
        status.IsOk ? AuditResult.Done : s_results.GetValueOrDefault(status, AuditResult.Failed);

    public static AuditObject SubjectOf(KeyInterval keys) => AuditObject.Of("key", keys.Key).And("end", keys.RangeEnd);

    public static AuditObject SubjectOfLease(long lease) => AuditObject.Of("lease", $"{lease:x}");

    public static bool IsDenied(GrpcStatus status) => ResultOf(status) == AuditResult.Denied;

    /// <summary>
    /// Runs a change, and records its outcome even if the client has left. Only steps before its proposal may be
    /// cancelled. The <see cref="RequestDispatcher"/> records the denials of all calls.
    /// </summary>
    public static Task<T> AuditAsync<T>(this WaitingCall call, Func<Task<T>> change) =>
        call.Client.RunAsync(call.Action, call.Subject, change, static e => e switch
        {
            CallRefusedException { Status: var status } => IsDenied(status) ? null : ResultOf(status),
            OperationCanceledException => AuditResult.Failed,
            _ => AuditResult.Unknown,
        });
}
