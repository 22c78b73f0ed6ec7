using Synod.Api.Etcd.Hosting;
using Synod.Engine.Requests;

namespace Synod.Api.Etcd.Protocol;

/// <summary>etcd's errors. The texts are exact, because clients compare them.</summary>
internal static class EtcdErrors
{
    /// <summary>The watch id is in use. Sent in a watch response, not as a status.</summary>
    public const string DuplicateWatchId = "mvcc: duplicate watch ID provided on the WatchStream";

    /// <summary>The watched range contains no key. Sent in a watch response.</summary>
    public const string EmptyWatchRange = "mvcc: watcher range is empty";

    public static GrpcStatus EmptyKey => Invalid("etcdserver: key is not provided");

    /// <summary>A put keeps the value or lease of a key that does not exist.</summary>
    public static GrpcStatus KeyNotFound => Invalid("etcdserver: key not found");

    /// <summary>A put has a value, but also asks to keep the present value.</summary>
    public static GrpcStatus ValueProvided => Invalid("etcdserver: value is provided");

    /// <summary>A put has a lease, but also asks to keep the present lease.</summary>
    public static GrpcStatus LeaseProvided => Invalid("etcdserver: lease is provided");

    public static GrpcStatus TooManyOperations => Invalid("etcdserver: too many operations in txn request");

    /// <summary>A transaction writes one key twice.</summary>
    public static GrpcStatus DuplicateKey => Invalid("etcdserver: duplicate key given in txn request");

    /// <summary>The sort order or target does not exist.</summary>
    public static GrpcStatus InvalidSortOption => Invalid("etcdserver: invalid sort option");

    public static GrpcStatus RequestTooLarge => Invalid("etcdserver: request is too large");

    public static GrpcStatus Compacted =>
        new(GrpcCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted");

    public static GrpcStatus FutureRevision =>
        new(GrpcCode.OutOfRange, "etcdserver: mvcc: required revision is a future revision");

    public static GrpcStatus LeaseNotFound => new(GrpcCode.NotFound, "etcdserver: requested lease not found");

    public static GrpcStatus LeaseExists => new(GrpcCode.FailedPrecondition, "etcdserver: lease already exists");

    public static GrpcStatus LeaseTtlTooLarge => new(GrpcCode.OutOfRange, "etcdserver: too large lease TTL");

    /// <summary>A queue is full. The request was not done.</summary>
    public static GrpcStatus TooManyRequests => new(GrpcCode.ResourceExhausted, "etcdserver: too many requests");

    /// <summary>The limit of open calls is reached. The request was not done.</summary>
    public static GrpcStatus TooManyOpenCalls => new(
        GrpcCode.ResourceExhausted,
        "etcdserver: too many open calls on this member; use another one or try again later");

    /// <summary>The disk or the quota is full. The request was not done.</summary>
    public static GrpcStatus NoSpace =>
        new(GrpcCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded");

    /// <summary>The response exceeds its memory limit. Nothing was changed.</summary>
    public static GrpcStatus AnswerTooLarge => new(
        GrpcCode.ResourceExhausted,
        "etcdserver: the answer is too large for this member's memory; read fewer keys at a time, with a limit");

    /// <summary>The response exceeds its memory limit, but the write was done.</summary>
    public static GrpcStatus DoneWithoutAnswer => new(
        GrpcCode.ResourceExhausted,
        "etcdserver: the request was carried out, but its answer is too large for this member's memory");

    /// <summary>Writing the response threw an exception. If the request was a write, it was done.</summary>
    public static GrpcStatus AnswerFailed => new(
        GrpcCode.Internal,
        "etcdserver: the answer could not be made, see the member's log; a write was carried out");

    public static GrpcStatus ValueDamaged => new(
        GrpcCode.Unavailable,
        "etcdserver: a value is damaged on this member, which fetches it from another; try again");

    public static GrpcStatus ValueLost => new(
        GrpcCode.DataLoss,
        "etcdserver: a value is damaged, and no member has a copy; replace or delete the key that synod check names, "
        + "and compact the history if the request needs that");

    public static GrpcStatus NotLeader => new(GrpcCode.FailedPrecondition, "etcdserver: not leader");

    /// <summary>The target of a leadership transfer is not a member.</summary>
    public static GrpcStatus BadLeaderTransferee =>
        new(GrpcCode.FailedPrecondition, "etcdserver: bad leader transferee");

    /// <summary>The leadership transfer timed out. It may still happen.</summary>
    public static GrpcStatus LeaderTransferTimedOut =>
        new(GrpcCode.Unavailable, "etcdserver: request timed out, leader transfer took too long");

    /// <summary>The state is corrupt. The request was not done.</summary>
    public static GrpcStatus Corrupt => new(GrpcCode.DataLoss, "etcdserver: corrupt cluster");

    /// <summary>The alarm or the alarm action does not exist.</summary>
    public static GrpcStatus UnknownAlarm => Invalid("etcdserver: unknown alarm");

    /// <summary>A web page of a foreign origin called the gateway.</summary>
    public static GrpcStatus ForeignOrigin =>
        new(GrpcCode.PermissionDenied, "etcdserver: web pages from other origins are not allowed here; see --cors");

    /// <summary>Authentication is not enabled. A client that has asked for a token continues without one.</summary>
    public static GrpcStatus AuthNotEnabled =>
        new(GrpcCode.FailedPrecondition, "etcdserver: authentication is not enabled");

    public static GrpcStatus OnlyVerifies => new(
        GrpcCode.FailedPrecondition, "etcdserver: this member issues no tokens, because --auth-token has no priv-key");

    public static GrpcStatus NoDowngrade =>
        new(
            GrpcCode.Unimplemented,
            "etcdserver: downgrade is not supported; keep a snapshot from before an upgrade instead");

    /// <summary>No leader is known, and the request never left this node. It was not done.</summary>
    public static GrpcStatus NoLeader => new(GrpcCode.Unavailable, "etcdserver: no leader");

    /// <summary>It is unknown whether the request was done.</summary>
    public static GrpcStatus TimedOut => new(GrpcCode.Unavailable, "etcdserver: request timed out");

    /// <summary>The node stopped before the outcome arrived. It is unknown whether the request was done.</summary>
    public static GrpcStatus ConnectionLost =>
        new(GrpcCode.Unavailable, "etcdserver: request timed out, possibly due to connection lost");

    /// <summary>This node does not serve requests. The request was not done.</summary>
    public static GrpcStatus ServerStopped => new(GrpcCode.Unavailable, "etcdserver: server stopped");

    /// <summary>This member is not part of a cluster. The request was not done; another member may do it.</summary>
    public static GrpcStatus NotMember => new(
        GrpcCode.Unavailable,
        "etcdserver: this member is not part of a cluster: " +
        "its first start waits for the other members, or they refuse it");

    /// <summary>The bytes of the request are not a message of the expected type.</summary>
    public static GrpcStatus Unparsable => new(GrpcCode.Internal, "grpc: error unmarshalling request");

    /// <summary>
    /// Translates a failure of the node. A write that may have been proposed never gets a text that clients read as
    /// "not done".
    /// </summary>
    public static GrpcStatus Of(Failure failure) => failure switch
    {
        Failure.TooManyRequests or Failure.LimitExceeded => TooManyRequests,
        Failure.NoLeader => NoLeader,
        Failure.NoSpace => NoSpace,
        Failure.TimedOut => TimedOut,
        Failure.Stopped => ConnectionLost,
        Failure.NotServing => ServerStopped,
        Failure.AnswerFailed => AnswerFailed,
        Failure.ValueDamaged => ValueDamaged,
        Failure.ValueLost => ValueLost,
        Failure.NotMember => NotMember,
        Failure.NotAllowed => new(GrpcCode.PermissionDenied, "etcdserver: permission denied"),
        Failure.NotAuthenticated => Invalid("etcdserver: user name is empty"),
        Failure.BadCredentials => new(GrpcCode.Unauthenticated, "etcdserver: invalid auth token"),
        _ => new GrpcStatus(GrpcCode.Unknown, $"etcdserver: {failure}"),
    };

    private static GrpcStatus Invalid(string message) => new(GrpcCode.InvalidArgument, message);
}
