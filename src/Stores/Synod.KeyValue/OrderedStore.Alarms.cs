using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;

namespace Synod.KeyValue;

/// <content>Alarm commands and the list of alarms.</content>
internal sealed partial class OrderedStore
{
    /// <summary>All alarms, ordered by kind and then by member. The returned list never changes.</summary>
    public IReadOnlyList<Alarm> Alarms => ReportedAlarms.Count == 0
        ? RaisedAlarms
        : [.. RaisedAlarms.Concat(ReportedAlarms.Where(alarm => !RaisedAlarms.Contains(alarm)))
            .OrderBy(static alarm => (alarm.Kind, alarm.Member))];

    /// <summary>The alarms that commands have raised. They are replicated.</summary>
    internal IReadOnlyList<Alarm> RaisedAlarms => _space.Alarms.All;

    /// <summary>The members that report a full store. This list is local, and affects no command of the log.</summary>
    internal IReadOnlyList<Alarm> ReportedAlarms { get; set; } = [];

    private AlarmOutcome? CarryOutAlarm(CommandKind kind, Alarm alarm, bool wantOutcome, out StoreError error)
    {
        error = StoreError.None;
        bool found;
        bool hasChanged;
        if (kind == CommandKind.AlarmRaise)
        {
            found = _space.Alarms.Raise(alarm, out hasChanged);
            error = found ? StoreError.None : StoreError.TooManyAlarms;
        }
        else
        {
            found = hasChanged = _space.Alarms.Clear(alarm);
        }
        if (hasChanged)
        {
            _space.AddAlarmEffect(kind, alarm);
        }
        return wantOutcome && error == StoreError.None
            ? new AlarmOutcome(_space.Revision, found ? [alarm] : [])
            : null;
    }
}
