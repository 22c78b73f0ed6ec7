using Synod.KeyValue.Commands;

namespace Synod.KeyValue.Alarms;

/// <summary>
/// The alarms that commands have raised. They are replicated, so every replica refuses the same commands. A member that
/// runs out of space refuses commands on its own, without an alarm in this table (see docs/decisions/0006).
/// </summary>
internal sealed class AlarmTable
{
    private Alarm[] _all = []; // Each change replaces the array, so that readers may keep it.

    /// <summary>The alarms, ordered by kind and then by member. The array never changes.</summary>
    public Alarm[] All => _all;

    /// <summary>Raises an alarm. An alarm that is already raised stays as it is.</summary>
    /// <returns>False if there are too many alarms.</returns>
    public bool Raise(Alarm alarm, out bool isNew)
    {
        var place = Find(alarm);
        isNew = place < 0 && _all.Length < AlarmLimits.AlarmsMax;
        if (isNew)
        {
            _all = [.. _all[..~place], alarm, .. _all[~place..]];
        }
        return isNew || place >= 0;
    }

    /// <returns>Whether the alarm was raised.</returns>
    public bool Clear(Alarm alarm)
    {
        var place = Find(alarm);
        if (place >= 0)
        {
            _all = [.. _all[..place], .. _all[(place + 1)..]];
        }
        return place >= 0;
    }

    public void ForgetAll() => _all = [];

    /// <summary>Returns why the current alarms refuse a well-formed command, or None.</summary>
    public StoreError Validate(ReadOnlySpan<byte> command)
    {
        if (_all.Length == 0)
        {
            return StoreError.None;
        }
        // Corrupt is the last kind in the order, and takes precedence over NoSpace.
        if (_all[^1].Kind == AlarmKind.Corrupt && !CommandGrowth.IsUpkeep(command))
        {
            return StoreError.Corrupt;
        }
        return _all[0].Kind == AlarmKind.NoSpace && CommandGrowth.TakesSpace(command)
            ? StoreError.NoSpace
            : StoreError.None;
    }

    private int Find(Alarm alarm)
    {
        var place = 0;
        while (place < _all.Length && IsBefore(_all[place], alarm))
        {
            place++;
        }
        return place < _all.Length && _all[place] == alarm ? place : ~place;
    }

    private static bool IsBefore(Alarm left, Alarm right) =>
        left.Kind != right.Kind ? left.Kind < right.Kind : left.Member < right.Member;
}
