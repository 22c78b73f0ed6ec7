using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;

namespace Synod.KeyValue;

/// <summary>Why a command or a read is refused. Each API has a message and a code for each error.</summary>
internal enum StoreError
{
    /// <summary>No error.</summary>
    None = 0,

    /// <summary>The command's bytes are malformed, or this version does not know the command.</summary>
    Malformed = 1,

    /// <summary>The command is longer than <see cref="CommandLimits.RequestBytesMax"/>.</summary>
    RequestTooLarge = 2,

    /// <summary>A key is empty.</summary>
    KeyNotProvided = 3,

    /// <summary>
    /// A put keeps the old value or lease of a key that does not exist, or an operation of a transaction is empty.
    /// </summary>
    KeyNotFound = 4,

    /// <summary>A put that keeps the old value also has a value.</summary>
    ValueProvided = 5,

    /// <summary>A put that keeps the old lease also has a lease.</summary>
    LeaseProvided = 6,

    /// <summary>A put names a lease that does not exist.</summary>
    LeaseNotFound = 7,

    /// <summary>A transaction has more operations than <see cref="CommandLimits.TransactionOperationsMax"/>.</summary>
    TooManyOperations = 8,

    /// <summary>A transaction writes the same key twice.</summary>
    DuplicateKey = 9,

    /// <summary>A range read has an unknown sort order or sort target.</summary>
    InvalidSortOption = 10,

    /// <summary>The requested revision is compacted.</summary>
    Compacted = 11,

    /// <summary>The requested revision is higher than the store's revision.</summary>
    FutureRevision = 12,

    /// <summary>The command writes, but only a read-only transaction is allowed.</summary>
    NotReadOnly = 13,

    /// <summary>
    /// The read was refused, because its answer would be larger than <see cref="OrderedStore.OutcomeBytesMax"/>.
    /// </summary>
    AnswerTooLarge = 14,

    /// <summary>
    /// The command was executed, but its answer would be larger than <see cref="OrderedStore.OutcomeBytesMax"/>.
    /// </summary>
    DoneWithoutAnswer = 15,

    /// <summary>The request compares, reads or sorts so much that it would hold up the other clients.</summary>
    TooMuchWork = 16,

    /// <summary>The write would take long, and <see cref="KeyValueOptions.RefusesLongWrites"/> is set.</summary>
    WriteTooLong = 17,

    /// <summary>Likewise, a put would give its lease so many keys that the end of the lease would take long.</summary>
    LeaseFull = 18,

    /// <summary>The time to live of a lease is longer than <see cref="LeaseLimits.TtlSecondsMax"/>.</summary>
    LeaseTtlTooLarge = 20,

    /// <summary>A lease with this id already exists.</summary>
    LeaseExists = 21,

    /// <summary>There are <see cref="LeaseLimits.LeasesMax"/> leases, or a command names too many leases.</summary>
    TooManyLeases = 22,

    /// <summary>The alarm <see cref="AlarmKind.NoSpace"/> is raised, and the command takes space.</summary>
    NoSpace = 30,

    /// <summary>The alarm <see cref="AlarmKind.Corrupt"/> is raised, and the command changes keys or leases.</summary>
    Corrupt = 31,

    /// <summary>A command raises or clears an alarm of an unknown kind.</summary>
    UnknownAlarm = 32,

    /// <summary>There are <see cref="AlarmLimits.AlarmsMax"/> alarms.</summary>
    TooManyAlarms = 33,

    /// <summary>The caller may not run the command.</summary>
    NotAllowed = 40,

    /// <summary>The command has no user, but authentication is on.</summary>
    NotAuthenticated = 41,

    /// <summary>The caller's password has changed, or its user was deleted.</summary>
    BadCredentials = 42,

    /// <summary>A new user has no name.</summary>
    UserNameEmpty = 43,

    /// <summary>A new role has no name.</summary>
    RoleNameEmpty = 44,

    /// <summary>A user with this name already exists.</summary>
    UserExists = 45,

    /// <summary>The user does not exist.</summary>
    UserNotFound = 46,

    /// <summary>A role with this name already exists.</summary>
    RoleExists = 47,

    /// <summary>The role does not exist.</summary>
    RoleNotFound = 48,

    /// <summary>The user does not have the role.</summary>
    RoleNotGranted = 49,

    /// <summary>The role has no permission for exactly this interval.</summary>
    KeysNotGranted = 50,

    /// <summary>Authentication cannot be enabled without the user root.</summary>
    RootUserMissing = 51,

    /// <summary>Authentication cannot be enabled unless the user root has the role root.</summary>
    RootRoleMissing = 52,

    /// <summary>The change would lock root out, or it grants an empty interval.</summary>
    InvalidAccessChange = 53,

    /// <summary>There are too many users, roles, or permissions of a role.</summary>
    AccessTableFull = 54,
}
