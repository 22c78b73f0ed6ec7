using Synod.Contracts.Memory;
using Synod.KeyValue.Access;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Commands;

/// <summary>Validates commands without access to the store.</summary>
internal static class CommandValidation
{
    /// <summary>
    /// Validates a command before it is proposed. The store can still refuse a valid command because of its contents;
    /// the outcome then has the error.
    /// </summary>
    /// <param name="command">The command's bytes.</param>
    /// <param name="limits">The limits of this member.</param>
    /// <returns>The first error in the order of the command's fields, or None.</returns>
    public static StoreError Validate(ReadOnlySpan<byte> command, CommandLimits limits)
    {
        if (command.Length > limits.RequestBytesMax)
        {
            return StoreError.RequestTooLarge;
        }
        var error = ValidateOperations(command, limits.TransactionOperationsMax, out var duplicatesPossible);
        return error == StoreError.None && duplicatesPossible ? DuplicateKeys.Find(command) : error;
    }

    /// <summary>
    /// Whether a valid command never changes the store, whatever the store contains. It can then be executed as a read.
    /// </summary>
    public static bool IsReadOnly(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        return reader.Begin() == CommandKind.Txn && HasOnlyRanges(ref reader, orDeletions: false);
    }

    /// <summary>Whether a transaction has only range reads, and perhaps deletions, at all of its levels.</summary>
    internal static bool HasOnlyRanges(ref CommandReader reader, bool orDeletions, int depth = 1)
    {
        if (depth > CommandLimits.TransactionDepthMax)
        {
            return false;
        }
        var shape = reader.Txn();
        for (var index = 0; index < shape.Comparisons; index++)
        {
            reader.Compare();
        }
        for (var index = 0; index < shape.Success + shape.Failure; index++)
        {
            switch (reader.Kind())
            {
                case CommandKind.Range:
                    reader.Range();
                    break;
                case CommandKind.DeleteRange when orDeletions:
                    reader.DeleteRange();
                    break;
                case CommandKind.Txn when HasOnlyRanges(ref reader, orDeletions, depth + 1):
                    break;
                default:
                    return false;
            }
        }
        return !reader.IsMalformed;
    }

    /// <summary>
    /// Validates a command before it is applied. It ignores the configurable limits, because they can differ between
    /// members.
    /// </summary>
    internal static StoreError ValidateForApply(ReadOnlySpan<byte> command) => command.Length > SlabRef.LengthMax
        ? StoreError.RequestTooLarge
        : ValidateOperations(command, int.MaxValue, out _);

    private static StoreError ValidateOperations(ReadOnlySpan<byte> command, int operationsMax, out bool duplicates)
    {
        duplicates = false;
        var reader = new CommandReader(command);
        var kind = reader.Begin();
        var error = kind switch
        {
            CommandKind.Put => Put(reader.Put()),
            CommandKind.DeleteRange => KeyOf(reader.DeleteRange().Key),
            CommandKind.Txn => Txn(ref reader, operationsMax, 1, ref duplicates),
            CommandKind.Compact => Compact(ref reader),
            CommandKind.LeaseGrant => Grant(reader.LeaseGrant()),
            CommandKind.LeaseRevoke => Revoke(reader.LeaseRevoke()),
            CommandKind.LeaseLeader => Leader(ref reader),
            CommandKind.LeaseCheckpoint or CommandKind.LeaseExpire => Leases(ref reader, kind),
            CommandKind.FirstFormatRenew => LeaseIds(ref reader),
            CommandKind.FirstFormatExpire => FirstFormatExpire(ref reader),
            CommandKind.AlarmRaise or CommandKind.AlarmClear => AlarmOf(reader.Alarm()),
            CommandKind.Access => AccessRules.Validate(reader.Access()),
            _ => StoreError.Malformed,
        };
        return reader.IsMalformed || (!reader.IsAtEnd && error == StoreError.None) ? StoreError.Malformed : error;
    }

    private static StoreError Put(in PutOperation put)
    {
        if (put.Key.IsEmpty)
        {
            return StoreError.KeyNotProvided;
        }
        if (put.KeepValue && !put.Value.IsEmpty)
        {
            return StoreError.ValueProvided;
        }
        return put.KeepLease && put.Lease != 0 ? StoreError.LeaseProvided : StoreError.None;
    }

    private static StoreError KeyOf(ReadOnlySpan<byte> key) =>
        key.IsEmpty ? StoreError.KeyNotProvided : StoreError.None;

    private static StoreError Compact(ref CommandReader reader)
    {
        // Every revision is valid here. The store refuses one that it cannot compact.
        reader.Compact();
        return StoreError.None;
    }

    private static StoreError Grant(LeaseGrant grant)
    {
        if (grant.Id == 0)
        {
            return StoreError.LeaseNotFound;
        }
        return grant.TtlSeconds > LeaseLimits.TtlSecondsMax ? StoreError.LeaseTtlTooLarge : StoreError.None;
    }

    private static StoreError Revoke(long id) => id == 0 ? StoreError.LeaseNotFound : StoreError.None;

    private static StoreError Leader(ref CommandReader reader)
    {
        reader.LeaseLeader();
        return StoreError.None;
    }

    private static StoreError LeaseIds(ref CommandReader reader)
    {
        var count = reader.LeaseCount();
        for (var index = 0; index < count && index < LeaseLimits.LeasesPerCommandMax; index++)
        {
            reader.LeaseId();
        }
        return count > LeaseLimits.LeasesPerCommandMax ? StoreError.TooManyLeases : StoreError.None;
    }

    private static StoreError FirstFormatExpire(ref CommandReader reader)
    {
        reader.FirstFormatDeadline();
        return StoreError.None;
    }

    private static StoreError Leases(ref CommandReader reader, CommandKind kind)
    {
        reader.LeaseLeader();
        reader.Slot();
        var count = reader.LeaseCount();
        for (var index = 0; index < count && index < LeaseLimits.LeasesPerCommandMax; index++)
        {
            _ = kind == CommandKind.LeaseCheckpoint ? reader.LeaseTimeLeft().Id : reader.LeaseId();
        }
        return count > LeaseLimits.LeasesPerCommandMax ? StoreError.TooManyLeases : StoreError.None;
    }

    private static StoreError AlarmOf(Alarm alarm) =>
        alarm.Kind is AlarmKind.NoSpace or AlarmKind.Corrupt ? StoreError.None : StoreError.UnknownAlarm;

    /// <summary>Validates a range read, also one outside a transaction.</summary>
    internal static StoreError Range(in RangeQuery query)
    {
        if (query.Key.IsEmpty)
        {
            return StoreError.KeyNotProvided;
        }
        return query.SortOrder > SortOrder.Descending || query.SortTarget > SortTarget.Value
            ? StoreError.InvalidSortOption
            : StoreError.None;
    }

    private static StoreError Txn(ref CommandReader reader, int operationsMax, int depth, ref bool duplicates)
    {
        if (depth > CommandLimits.TransactionDepthMax)
        {
            // Deeper nesting could overflow the stack, so the remaining bytes are not read.
            return StoreError.Malformed;
        }
        var shape = reader.Txn();
        if (shape.Operations > operationsMax)
        {
            return StoreError.TooManyOperations;
        }
        duplicates |= shape.Success > 1 || shape.Failure > 1;
        for (var index = 0; index < shape.Comparisons; index++)
        {
            if (reader.Compare().Key.IsEmpty)
            {
                return reader.IsMalformed ? StoreError.Malformed : StoreError.KeyNotProvided;
            }
        }
        var left = operationsMax - shape.Operations;
        for (var index = 0; index < shape.Success + shape.Failure; index++)
        {
            var error = Operation(ref reader, left, depth, ref duplicates);
            if (error != StoreError.None)
            {
                return reader.IsMalformed ? StoreError.Malformed : error;
            }
        }
        return StoreError.None;
    }

    private static StoreError Operation(ref CommandReader reader, int operationsMax, int depth, ref bool duplicates) =>
        reader.Kind() switch
        {
            CommandKind.None => StoreError.KeyNotFound,
            CommandKind.Put => Put(reader.Put()),
            CommandKind.DeleteRange => KeyOf(reader.DeleteRange().Key),
            CommandKind.Range => Range(reader.Range()),
            CommandKind.Txn => Txn(ref reader, operationsMax, depth + 1, ref duplicates),
            _ => StoreError.Malformed,
        };
}
