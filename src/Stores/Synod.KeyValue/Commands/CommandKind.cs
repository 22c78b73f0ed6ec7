namespace Synod.KeyValue.Commands;

/// <summary>
/// The kind of a command, or of an operation within a transaction. The numbers are in journals, so a number never
/// changes its meaning.
/// </summary>
internal enum CommandKind : byte
{
    /// <summary>No operation. Only malformed or empty requests have this kind.</summary>
    None = 0,

    /// <summary>Puts one key.</summary>
    Put = 1,

    /// <summary>Deletes the keys of an interval.</summary>
    DeleteRange = 2,

    /// <summary>Evaluates comparisons, then executes one of two lists of operations.</summary>
    Txn = 3,

    /// <summary>Reads an interval. It is allowed only within a transaction.</summary>
    Range = 4,

    /// <summary>Compacts the history: versions that no read at or after a revision can see are removed.</summary>
    Compact = 5,

    /// <summary>Grants a lease.</summary>
    LeaseGrant = 6,

    /// <summary>Revokes a lease and deletes its keys.</summary>
    LeaseRevoke = 7,

    /// <summary>Renews leases. It is only in logs that began in data directory format 1.</summary>
    FirstFormatRenew = 8,

    /// <summary>
    /// Ends leases whose deadline has passed. It is only in logs that began in data directory format 1.
    /// </summary>
    FirstFormatExpire = 9,

    /// <summary>Raises an alarm.</summary>
    AlarmRaise = 10,

    /// <summary>Clears an alarm.</summary>
    AlarmClear = 11,

    /// <summary>Names the leader whose clock determines when leases expire. Only leaders propose it.</summary>
    LeaseLeader = 12,

    /// <summary>Records the remaining time of leases. Only leaders propose it.</summary>
    LeaseCheckpoint = 13,

    /// <summary>Ends expired leases. Only leaders propose it.</summary>
    LeaseExpire = 14,

    /// <summary>Changes users or roles.</summary>
    Access = 15,

    /// <summary>Names the caller of the operation that follows. A command without it is anonymous.</summary>
    Caller = 16,
}
