using System.Globalization;
using System.Text;

namespace Synod.Client.Scheduling;

/// <summary>One call of <c>AddScheduled</c>.</summary>
internal sealed record Schedule(string Name, Timetable Timetable, ScheduleOptions Options)
{
    /// <summary>A write repeats the key, and must stay small enough for the reserve of a full store.</summary>
    public const int KeyBytesMax = 256;

    /// <summary>With less, the ordinary delay of a start could make each occurrence a missed one.</summary>
    private static readonly TimeSpan MissedAfterMin = TimeSpan.FromSeconds(10);

    /// <summary>The key of the <see cref="ScheduleRecord"/>.</summary>
    public string Key => Options.KeyPrefix + Name;

    /// <summary>The instance that holds this lock runs the job.</summary>
    public string RunnerLock => Key + "/runner";

    /// <summary>An instance holds this lock while its run goes on without the other one.</summary>
    public string OverrunLock => Key + "/overrun";

    /// <exception cref="ArgumentException">The name, the expression or an option is wrong.</exception>
    public static Schedule Of(string name, string expression, ScheduleOptions options)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        var refusal = $"The job {name} cannot be scheduled.";
        if (name.Contains('/', StringComparison.Ordinal)
            || Encoding.UTF8.GetByteCount(options.KeyPrefix + name) > KeyBytesMax)
        {
            throw new ArgumentException(
                $"{refusal} Its name must have no slash, and at most {KeyBytesMax} bytes with the KeyPrefix.");
        }
        if (options.MissedAfter < MissedAfterMin)
        {
            throw new ArgumentException($"{refusal} MissedAfter must be at least {MissedAfterMin}.");
        }
        try
        {
            // A setting that the configuration lacks arrives as null.
            return new Schedule(name, new Timetable(expression ?? "", options.TimeZone ?? ""), options);
        }
        catch (FormatException e)
        {
            throw new ArgumentException($"{refusal} {e.Message}", e);
        }
    }

    public string IdOf(DateTimeOffset occurrence) =>
        string.Create(CultureInfo.InvariantCulture, $"{Name}@{occurrence.UtcDateTime:s}Z");
}
