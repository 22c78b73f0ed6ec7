namespace Synod.KeyValue.Alarms;

/// <summary>The kind of an alarm. The numbers are in journals, so a number never changes its meaning.</summary>
internal enum AlarmKind : byte
{
    /// <summary>No alarm. Only malformed requests have this kind.</summary>
    None = 0,

    /// <summary>A member is out of space: commands that take space are refused.</summary>
    NoSpace = 1,

    /// <summary>A member's data is corrupt: commands that change keys or leases are refused.</summary>
    Corrupt = 2,
}

/// <summary>A replicated alarm. It stays until a command clears it.</summary>
/// <param name="Member">
/// The public id of the member that the alarm names. Only the kind of the alarm determines which commands are refused.
/// </param>
/// <param name="Kind">The kind of the alarm.</param>
internal readonly record struct Alarm(ulong Member, AlarmKind Kind);

/// <summary>Limits of alarms.</summary>
internal static class AlarmLimits
{
    /// <summary>
    /// The most alarms at a time. It is far above the number of members, because alarms can name replaced members.
    /// </summary>
    public const int AlarmsMax = 256;
}
