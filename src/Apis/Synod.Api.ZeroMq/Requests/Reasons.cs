using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>The reasons in answers. Programs can compare them; the texts after them are for people.</summary>
internal static class Reasons
{
    /// <summary>This server cannot do it now. Try again, or through another server.</summary>
    public const string Retry = "retry";

    /// <summary>A key does not have the expected version.</summary>
    public const string Conflict = "conflict";

    /// <summary>Another client has the lock. Ask again to wait longer.</summary>
    public const string Waiting = "waiting";

    /// <summary>The lease does not exist, for example because it expired.</summary>
    public const string NoLease = "no-lease";

    /// <summary>The revision is not in the history that is kept.</summary>
    public const string Compacted = "compacted";

    /// <summary>The request is malformed.</summary>
    public const string BadRequest = "bad-request";

    /// <summary>A limit is reached.</summary>
    public const string Limit = "limit";

    /// <summary>The caller may not do this.</summary>
    public const string Denied = "denied";

    /// <summary>No answer came in time.</summary>
    public const string Timeout = "timeout";

    /// <summary>The session does not remember the outcome.</summary>
    public const string Forgotten = "forgotten";

    public static RequestResult ResultOf(string reason) => reason switch
    {
        Waiting => RequestResult.Ok,
        Retry or Timeout or Limit => RequestResult.ServerError,
        _ => RequestResult.ClientError,
    };

    public static (string Reason, string Text) Of(StoreError error) => error switch
    {
        StoreError.LeaseNotFound => (NoLease, "the lease does not exist or has expired"),
        StoreError.Compacted => (Compacted, "the history before the revision is not kept any more"),
        // Reads are linearizable, so no other server has the revision either.
        StoreError.FutureRevision => (Compacted, "the cluster has not reached the revision; it may have lost data"),
        StoreError.KeyNotProvided => (BadRequest, "the key is empty"),
        StoreError.DuplicateKey => (BadRequest, "the transaction changes a key twice"),
        StoreError.RequestTooLarge => (Limit, "the request is too large"),
        StoreError.TooManyOperations => (Limit, "the transaction has too many operations"),
        StoreError.AnswerTooLarge => (Limit, "the answer is too large"),
        StoreError.LeaseTtlTooLarge => (Limit, "the time to live is too long"),
        StoreError.TooManyLeases => (Limit, "there are too many leases"),
        StoreError.LeaseFull => (Limit, "the lease has as many keys as --refuse-long-writes allows; use several"),
        StoreError.WriteTooLong => (Limit, "the transaction is too long for --refuse-long-writes; split it"),
        StoreError.NoSpace => (Limit, "the store is full; delete keys, compact, and clear the alarm"),
        StoreError.Corrupt => (Limit, "a member has corrupt data; see the alarms of the cluster"),
        StoreError.NotAllowed => (Denied, Of(Failure.NotAllowed).Text),
        StoreError.NotAuthenticated or StoreError.BadCredentials => (Denied, Of(Failure.NotAuthenticated).Text),
        _ => (BadRequest, $"the store refuses the command: {error}"),
    };

    public static (bool IsUnknown, string Reason, string Text) Of(Failure failure) => failure switch
    {
        Failure.TooManyRequests => (false, Retry, "too many requests wait on this server"),
        Failure.NoLeader => (false, Retry, "this server reaches no leader"),
        Failure.NotServing or Failure.NotMember => (false, Retry, "this server does not serve; use another one"),
        Failure.ValueDamaged => (false, Retry, "a value is damaged on this server, which fetches it from another"),
        Failure.ValueLost => (false, Limit, "a value is lost; replace or delete the key that synod check names"),
        Failure.NoSpace => (false, Retry, "the store or the disk of this server is full"),
        Failure.LimitExceeded => (false, Limit, "a limit of the cluster is reached"),
        Failure.NotAllowed => (false, Denied, "the client may not do this"),
        Failure.NotAuthenticated or Failure.BadCredentials => (
            false, Denied, "connect with the mechanism PLAIN, a user name and the current password"),
        Failure.OutcomeForgotten => (
            true, Forgotten, "the session is closed or has forgotten the outcome; only an earlier attempt may have run"),
        Failure.AnswerFailed => (true, Timeout, "the answer could not be made; see the log of the server"),
        _ => (true, Timeout, "no outcome came in time; send the same request again to learn it"),
    };
}
