namespace Synod.Client;

/// <summary>The settings of one scheduled job.</summary>
public sealed class ScheduleOptions
{
    /// <summary>The time zone of the expression, such as <c>Europe/Berlin</c>.</summary>
    public string TimeZone { get; set; } = "UTC";

    /// <summary>An occurrence is missed if its run cannot begin within this time. The least is ten seconds.</summary>
    public TimeSpan MissedAfter { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether the latest missed occurrence still runs, however late. Earlier ones stay missed.</summary>
    public bool RepeatMissed { get; set; }

    /// <summary>
    /// Whether a run begins again after its instance has stopped, died or lost the lock. Some or all of its work can
    /// already be done then.
    /// </summary>
    public bool RepeatInterrupted { get; set; }

    /// <summary>How often a run begins again after it has thrown an exception, up to 100 times.</summary>
    public int RepeatFailed { get; set; }

    /// <summary>The pause before each of these repetitions, up to one day.</summary>
    public TimeSpan RepeatFailedAfter { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The keys of the job begin with this text and its name. The user must be able to write them.</summary>
    public string KeyPrefix { get; set; } = "synod/schedules/";
}
