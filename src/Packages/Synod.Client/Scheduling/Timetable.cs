using Cronos;

namespace Synod.Client.Scheduling;

/// <summary>The occurrences of a cron expression in a time zone.</summary>
internal sealed class Timetable
{
    private const int FieldsWithSeconds = 6;

    private readonly CronExpression _cron;

    /// <exception cref="FormatException">The expression is wrong, or the time zone is unknown.</exception>
    public Timetable(string expression, string timeZone)
    {
        var fields = expression.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries);
        Expression = string.Join(' ', fields);
        // AWS writes a nightly job as "0 3 * * ? *". Cronos would take the minute for the second, and run it hourly.
        if (fields is [_, _, _, _, "?", _] or [_, _, "?", _, _, _])
        {
            throw new FormatException($"A schedule has no year. Remove the last field of \"{expression}\".");
        }
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(timeZone, out var zone))
        {
            throw new FormatException(
                $"This machine does not know the time zone \"{timeZone}\". Use a name such as Europe/Berlin, and "
                + "install tzdata in a container. Windows with InvariantGlobalization knows only its own names.");
        }
        Zone = zone;
        try
        {
            _cron = CronExpression.Parse(
                Expression, fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or MissingSeedException)
        {
            throw new FormatException($"\"{expression}\" is no cron expression like \"0 3 * * *\". {e.Message}", e);
        }
        if (After(DateTimeOffset.UnixEpoch) == DateTimeOffset.MaxValue)
        {
            throw new FormatException($"The date of \"{expression}\" never occurs.");
        }
    }

    public string Expression { get; }

    public TimeZoneInfo Zone { get; }

    /// <summary>The first occurrence after a time, in UTC; the greatest time if there is none.</summary>
    public DateTimeOffset After(DateTimeOffset time) =>
        _cron.GetNextOccurrence(time, Zone)?.ToUniversalTime() ?? DateTimeOffset.MaxValue;

    public bool IsThatOf(ScheduleRecord record) => record.Expression == Expression && record.TimeZone == Zone.Id;
}
