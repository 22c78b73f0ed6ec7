using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Synod.Client.Scheduling;

/// <summary>The instruments of the jobs whose locks this process holds.</summary>
internal static class ScheduleMetrics
{
    private static readonly ConcurrentDictionary<Schedule, ScheduleRecord> s_records = [];

    private static readonly Meter s_meter = CreateMeter();

    private static readonly Counter<long> s_outcomes = s_meter.CreateCounter<long>(
        "synod.client.schedule.outcomes", "{occurrence}",
        "Occurrences of each scheduled job that this process has recorded, by outcome.");

    public static void Show(Schedule schedule, ScheduleRecord? record)
    {
        if (record is null)
        {
            s_records.TryRemove(schedule, out _);
        }
        else
        {
            s_records[schedule] = record;
        }
    }

    public static void Count(Schedule schedule, RecordedOutcome outcome) =>
        s_outcomes.Add(outcome.Count, LabelOf(schedule), new("outcome", outcome.Outcome.ToString().ToLowerInvariant()));

    private static Meter CreateMeter()
    {
        var meter = new Meter("Synod.Client");
        Add("synod.client.schedule.last_run", "s", "The Unix time at which the last started run of each job was due.",
            static record => record.LastRun);
        Add("synod.client.schedule.last_success", "s", "The Unix time at which its last successful run was due.",
            static record => record.LastSuccess);
        Add("synod.client.schedule.next_run", "s", "The Unix time at which its next run is due.",
            static record => record.Next);
        return meter;

        void Add(string name, string unit, string help, Func<ScheduleRecord, DateTimeOffset?> timeOf) =>
            meter.CreateObservableGauge(name, () => Measure(timeOf), unit, help);
    }

    private static IEnumerable<Measurement<long>> Measure(Func<ScheduleRecord, DateTimeOffset?> timeOf)
    {
        foreach (var (schedule, record) in s_records)
        {
            if (timeOf(record) is { } time)
            {
                yield return new Measurement<long>(time.ToUnixTimeSeconds(), LabelOf(schedule));
            }
        }
    }

    /// <summary>Prometheus has its own use for the label <c>job</c>.</summary>
    private static KeyValuePair<string, object?> LabelOf(Schedule schedule) => new("schedule", schedule.Name);
}
