namespace Synod.KeyValue.Commands;

/// <summary>Determines which commands an alarm refuses.</summary>
internal static class CommandGrowth
{
    /// <summary>
    /// Whether a command takes space: a put, a grant, or a transaction with a put at any level, even if that put is not
    /// executed. Malformed commands count as well.
    /// </summary>
    public static bool TakesSpace(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        return reader.Begin() switch
        {
            CommandKind.DeleteRange or CommandKind.Compact or CommandKind.LeaseRevoke or CommandKind.LeaseLeader
                or CommandKind.LeaseCheckpoint or CommandKind.LeaseExpire or CommandKind.FirstFormatRenew
                or CommandKind.FirstFormatExpire or CommandKind.AlarmRaise or CommandKind.AlarmClear => false,
            CommandKind.Access => false, // An operator must be able to log in to a full cluster.
            CommandKind.Txn => !CommandValidation.HasOnlyRanges(ref reader, orDeletions: true),
            _ => true,
        };
    }

    /// <summary>
    /// Whether a command changes neither keys nor leases, except for the remaining time of leases. Such commands are
    /// allowed during the alarm <see cref="Alarms.AlarmKind.Corrupt"/>.
    /// </summary>
    internal static bool IsUpkeep(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        return reader.Begin() is CommandKind.LeaseLeader or CommandKind.LeaseCheckpoint
            or CommandKind.FirstFormatRenew or CommandKind.AlarmRaise or CommandKind.AlarmClear or CommandKind.Access;
    }
}
