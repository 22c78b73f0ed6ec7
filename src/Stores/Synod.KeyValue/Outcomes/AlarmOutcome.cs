using Synod.KeyValue.Alarms;

namespace Synod.KeyValue.Outcomes;

/// <summary>An alarm was raised or cleared.</summary>
internal sealed class AlarmOutcome(long revision, IReadOnlyList<Alarm> alarms) : StoreOutcome(revision)
{
    /// <summary>The alarm that was raised or cleared; empty if there was none to clear.</summary>
    public IReadOnlyList<Alarm> Alarms { get; } = alarms;
}
