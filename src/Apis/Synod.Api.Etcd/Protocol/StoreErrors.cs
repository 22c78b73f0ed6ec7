using Synod.Api.Etcd.Hosting;
using Synod.Engine.Requests;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Protocol;

/// <summary>Translates errors of the store into etcd's errors.</summary>
internal static class StoreErrors
{
    /// <summary>The limits whose code is not <see cref="GrpcCode.ResourceExhausted"/>.</summary>
    private static readonly GrpcStatus[] OtherLimits = Array.ConvertAll(
        [
            StoreError.RequestTooLarge, StoreError.TooManyOperations, StoreError.LeaseTtlTooLarge,
            StoreError.TooMuchWork, StoreError.WriteTooLong, StoreError.LeaseFull, StoreError.AccessTableFull,
        ],
        StatusOf);

    public static bool IsAtLimit(GrpcStatus status) =>
        status.Code == GrpcCode.ResourceExhausted || OtherLimits.Contains(status);

    public static GrpcStatus StatusOf(StoreError error) => error switch
    {
        StoreError.None => GrpcStatus.Ok,
        StoreError.Malformed => new(GrpcCode.InvalidArgument, "etcdserver: malformed request"),
        StoreError.RequestTooLarge => EtcdErrors.RequestTooLarge,
        StoreError.KeyNotProvided => EtcdErrors.EmptyKey,
        StoreError.KeyNotFound => EtcdErrors.KeyNotFound,
        StoreError.ValueProvided => EtcdErrors.ValueProvided,
        StoreError.LeaseProvided => EtcdErrors.LeaseProvided,
        StoreError.LeaseNotFound => EtcdErrors.LeaseNotFound,
        StoreError.TooManyOperations => EtcdErrors.TooManyOperations,
        StoreError.DuplicateKey => EtcdErrors.DuplicateKey,
        StoreError.InvalidSortOption => EtcdErrors.InvalidSortOption,
        StoreError.Compacted => EtcdErrors.Compacted,
        StoreError.FutureRevision => EtcdErrors.FutureRevision,
        StoreError.LeaseExists => EtcdErrors.LeaseExists,
        StoreError.LeaseTtlTooLarge => EtcdErrors.LeaseTtlTooLarge,
        StoreError.TooManyLeases or StoreError.TooManyAlarms => EtcdErrors.TooManyRequests,
        StoreError.NoSpace => EtcdErrors.NoSpace,
        StoreError.AnswerTooLarge => EtcdErrors.AnswerTooLarge,
        StoreError.DoneWithoutAnswer => EtcdErrors.DoneWithoutAnswer,
        StoreError.TooMuchWork => Invalid(
            "the request compares, reads or sorts too many keys; split it, narrow its ranges, or set a limit"),
        StoreError.WriteTooLong => Invalid(
            "the write deletes, compares or reads too many keys for --refuse-long-writes; split it, or delete at most "
            + "100000 keys at once, as synod del --prefix --in-parts does"),
        StoreError.LeaseFull => Unmet(
            $"the lease would have more than {KeyValue.Leases.LeaseAdmission.WeightMax} keys, the limit of "
            + "--refuse-long-writes; use several leases"),
        StoreError.Corrupt => EtcdErrors.Corrupt,
        StoreError.UnknownAlarm => EtcdErrors.UnknownAlarm,
        StoreError.NotAllowed => EtcdErrors.Of(Failure.NotAllowed),
        StoreError.NotAuthenticated => EtcdErrors.Of(Failure.NotAuthenticated),
        StoreError.BadCredentials => EtcdErrors.Of(Failure.BadCredentials),
        StoreError.UserNameEmpty => Invalid("user name is empty"),
        StoreError.RoleNameEmpty => Invalid("role name is empty"),
        StoreError.UserExists => Unmet("user name already exists"),
        StoreError.UserNotFound => Unmet("user name not found"),
        StoreError.RoleExists => Unmet("role name already exists"),
        StoreError.RoleNotFound => Unmet("role name not found"),
        StoreError.RoleNotGranted => Unmet("role is not granted to the user"),
        StoreError.KeysNotGranted => Unmet("permission is not granted to the role"),
        StoreError.RootUserMissing => Unmet("root user does not exist"),
        StoreError.RootRoleMissing => Unmet("root user does not have root role"),
        StoreError.InvalidAccessChange => Invalid("invalid auth management"),
        StoreError.AccessTableFull => Unmet("too many users, roles or permissions; delete some first"),
        _ => new(GrpcCode.Unknown, $"etcdserver: {error}"),
    };

    private static GrpcStatus Invalid(string text) => new(GrpcCode.InvalidArgument, "etcdserver: " + text);

    private static GrpcStatus Unmet(string text) => new(GrpcCode.FailedPrecondition, "etcdserver: " + text);
}
