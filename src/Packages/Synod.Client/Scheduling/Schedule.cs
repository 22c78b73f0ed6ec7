using System.Globalization;
using System.Text;

namespace Synod.Client.Scheduling;

/// <summary>One call of <c>AddScheduled</c>.</summary>
internal sealed record Schedule(string Name, Timetable Timetable, ScheduleOptions Options)
{
    /// <summary>A write repeats the key, and must stay small enough for the reserve of a full store.</summary>
    public const int KeyBytesMax = 256;

    /// <summary>A job that always fails misses its further occurrences until it has used up its repetitions.</summary>
    public const int RepeatFailedMax = 100;

    private static readonly TimeSpan RepeatFailedAfterMax = TimeSpan.FromDays(1);

    /// <summary>With less, the ordinary delay of a start could make each occurrence a missed one.</summary>
    private static readonly TimeSpan MissedAfterMin = TimeSpan.FromSeconds(10);

    public ScheduleKeys Keys => new(Options.KeyPrefix, Name);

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
        if (options.RepeatFailed is < 0 or > RepeatFailedMax)
        {
            throw new ArgumentException($"{refusal} RepeatFailed must be from 0 to {RepeatFailedMax}.");
        }
        if (options.RepeatFailedAfter < TimeSpan.Zero || options.RepeatFailedAfter > RepeatFailedAfterMax)
        {
            throw new ArgumentException($"{refusal} RepeatFailedAfter must be from zero to one day.");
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

    public string IdOf(DateTimeOffset occurrence, long? request) => request is { } revision
        ? Keys.IdOf(revision)
        : string.Create(CultureInfo.InvariantCulture, $"{Name}@{occurrence.UtcDateTime:s}Z");

    /// <summary>When the repetition of a failed run is due, or else the next occurrence.</summary>
    public DateTimeOffset NextStepOf(ScheduleRecord record) =>
        record.Running?.FailedAt + Options.RepeatFailedAfter ?? record.Next;
}
