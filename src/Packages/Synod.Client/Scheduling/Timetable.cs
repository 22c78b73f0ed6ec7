using Cronos;

namespace Synod.Client.Scheduling;

/// <summary>
/// The occurrences of a cron expression in a time zone. Cronos finds the times on the wall clock, and this class turns
/// them into moments. It asks the zone only for the offset of a moment, because .NET's notions of invalid and ambiguous
/// times fail where the winter is the special period, as in Dublin.
/// </summary>
internal sealed class Timetable
{
    private const int FieldsWithSeconds = 6;

    /// <summary>Cronos finds no occurrence after this year.</summary>
    private const int YearMax = 2499;

    /// <summary>No zone changes its offset twice within this time.</summary>
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly CronExpression _cron;
    private readonly YearlyRule? _yearlyRule;

    /// <summary>Whether the time of day has a star, a range or a step. It then runs in a repeated hour too.</summary>
    private readonly bool _isInterval;

    /// <exception cref="FormatException">The expression is wrong, or the time zone is unknown.</exception>
    public Timetable(string expression, string timeZone)
    {
        var fields = expression.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries);
        Expression = string.Join(' ', fields);
        RefuseOtherDialects(fields);
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(timeZone, out var zone))
        {
            throw new FormatException(
                $"This machine does not know the time zone \"{timeZone}\". Use a name such as Europe/Berlin, and "
                + "install tzdata in a container. Windows with InvariantGlobalization knows only its own names.");
        }
        Zone = zone;
        _yearlyRule = YearlyRule.Of(zone);
        try
        {
            _cron = CronExpression.Parse(
                Expression, fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or MissingSeedException)
        {
            throw new FormatException($"\"{expression}\" is no cron expression like \"0 3 * * *\". {e.Message}", e);
        }
        if (_cron.GetNextOccurrence(DateTime.UnixEpoch) is null)
        {
            throw new FormatException($"The date of \"{expression}\" never occurs.");
        }
        var spelled = Expression.StartsWith('@') ? _cron.ToString().Split(' ') : fields;
        _isInterval = string.Concat(spelled[..^3]).AsSpan().ContainsAny("*?-/");
    }

    public string Expression { get; }

    public TimeZoneInfo Zone { get; }

    /// <summary>The first occurrence after a time, in UTC; the greatest time if there is none.</summary>
    public DateTimeOffset After(DateTimeOffset time)
    {
        if (time.Year > YearMax)
        {
            return DateTimeOffset.MaxValue;
        }
        var from = DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds() + 1);
        var offset = OffsetAt(from - Second);
        while (_cron.GetNextOccurrence(from.UtcDateTime + offset, inclusive: true) is { } wallTime)
        {
            var candidate = new DateTimeOffset(wallTime - offset);
            if (FirstChange(offset, from, candidate) is { } change)
            {
                offset = OffsetAt(change);
                if (wallTime < change.UtcDateTime + offset)
                {
                    return change; // The wall clock has jumped over the time.
                }
                from = change;
            }
            else if (_isInterval || !HasWallClockShownBefore(candidate))
            {
                return candidate;
            }
            else
            {
                from = candidate + Second;
            }
        }
        return DateTimeOffset.MaxValue;
    }

    public DateTimeOffset InZone(DateTimeOffset time) => time.ToOffset(OffsetAt(time));

    public bool IsThatOf(ScheduleRecord record) => record.Expression == Expression && record.TimeZone == Zone.Id;

    private void RefuseOtherDialects(string[] fields)
    {
        // AWS writes a nightly job as "0 3 * * ? *". Cronos would take the minute for the second, and run it hourly.
        if (fields is [_, _, _, _, "?", _] or [_, _, "?", _, _, _])
        {
            throw new FormatException($"A schedule has no year. Remove the last field of \"{Expression}\".");
        }
        // Quartz and AWS need the question mark, and Spring allows it.
        if (fields is [.., "?", _, var weekdays]
            && weekdays.Split(',', '-').Any(static day => day is [>= '0' and <= '9', ..]))
        {
            throw new FormatException(
                $"Write the weekdays of \"{Expression}\" as names, such as MON-FRI. The number 1 is Sunday for Quartz "
                + "and AWS, but Monday for cron.");
        }
    }

    private TimeSpan OffsetAt(DateTimeOffset time)
    {
        if (time.ToUnixTimeSeconds() >= _yearlyRule?.Since)
        {
            return _yearlyRule.OffsetAt(time);
        }
        // .NET begins its own reading of the yearly rule on the day of the last listed change, before that change.
        var trusted = _yearlyRule?.Since - (long)(2 * Day).TotalSeconds;
        return Zone.GetUtcOffset(
            time.ToUnixTimeSeconds() > trusted ? DateTimeOffset.FromUnixTimeSeconds(trusted.Value) : time);
    }

    /// <summary>The first second from one time up to another that has a different offset.</summary>
    private DateTimeOffset? FirstChange(TimeSpan offset, DateTimeOffset first, DateTimeOffset last)
    {
        for (var unchanged = first - Second; unchanged < last; unchanged += Day)
        {
            var changed = unchanged + Day < last ? unchanged + Day : last;
            if (OffsetAt(changed) == offset)
            {
                continue;
            }
            while (changed - unchanged > Second)
            {
                var middle = unchanged.AddSeconds((long)(changed - unchanged).TotalSeconds / 2);
                if (OffsetAt(middle) == offset)
                {
                    unchanged = middle;
                }
                else
                {
                    changed = middle;
                }
            }
            return changed;
        }
        return null;
    }

    private bool HasWallClockShownBefore(DateTimeOffset time)
    {
        var former = OffsetAt(time - Day);
        var setBack = former - OffsetAt(time);
        return setBack > TimeSpan.Zero && OffsetAt(time - setBack) == former;
    }
}
