namespace Synod.Objects;

/// <summary>
/// Numbers of committed transactions. A number is a time in UTC: the minutes in the upper half, counted as if every month
/// had 31 days, and the part of the minute in the lower half. ZODB defines them so.
/// </summary>
internal static class TransactionTime
{
    /// <summary>The highest number that a transaction can demand. It is in the year 3904.</summary>
    public const ulong Last = 1UL << 62;

    private const int FirstYear = 1900;
    private const double UnitsPerSecond = (1L << 32) / 60.0;

    /// <summary>The number for a time.</summary>
    public static ulong Of(DateTime time)
    {
        var months = ((time.Year - FirstYear) * 12) + time.Month - 1;
        var minutes = (((((months * 31L) + time.Day - 1) * 24) + time.Hour) * 60) + time.Minute;
        var ticks = time.Ticks % TimeSpan.TicksPerMinute;
        return ((ulong)minutes << 32) | (ulong)(ticks / (double)TimeSpan.TicksPerSecond * UnitsPerSecond);
    }

    /// <summary>The time of a number; null if the number is not a time.</summary>
    public static DateTime? TimeOf(ulong number)
    {
        var minutes = (long)(number >> 32);
        var days = minutes / (24 * 60);
        var (year, month, day) = ((days / 31 / 12) + FirstYear, (days / 31 % 12) + 1, (days % 31) + 1);
        if (year > 9999 || day > DateTime.DaysInMonth((int)year, (int)month))
        {
            return null;
        }
        return new DateTime((int)year, (int)month, (int)day, 0, 0, 0, DateTimeKind.Utc)
            .AddMinutes(minutes % (24 * 60))
            .AddSeconds((uint)number / UnitsPerSecond);
    }

    /// <summary>The smallest number above another one. At the end of a minute it is the next minute's first.</summary>
    public static ulong Next(ulong number) => (uint)number != uint.MaxValue || TimeOf(number & ~0xFFFFFFFFUL) is not { } minute
        ? number + 1
        : Of(minute.AddMinutes(1));
}
