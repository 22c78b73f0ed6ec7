namespace Synod.Simulator.Schedules;

/// <summary>The occurrences of a daily expression in Berlin in 2027, computed without Cronos and time zones.</summary>
internal sealed class BerlinCalendar
{
    public static readonly DateTimeOffset SummerBegins = new(2027, 3, 28, 1, 0, 0, TimeSpan.Zero);
    public static readonly DateTimeOffset SummerEnds = new(2027, 10, 31, 1, 0, 0, TimeSpan.Zero);

    private BerlinCalendar(int minute, params int[] hours)
    {
        Expression = $"{minute} {string.Join(',', hours)} * * *";
        var newYear = new DateTimeOffset(2027, 1, 1, 0, minute, 0, TimeSpan.Zero);
        Times =
        [
            .. from day in Enumerable.Range(0, 365)
               from hour in hours
               select UtcOf(newYear.AddDays(day).AddHours(hour)),
        ];
    }

    /// <summary>Both have a time in the hour that spring skips and autumn repeats. They share some times.</summary>
    public static IReadOnlyList<BerlinCalendar> Versions { get; } =
        [new(30, 2, 3, 9, 14, 20), new(30, 2, 8, 14, 15, 23)];

    public string Expression { get; }

    public List<DateTimeOffset> Times { get; }

    public static BerlinCalendar Of(string expression) => Versions.Single(each => each.Expression == expression);

    public DateTimeOffset After(DateTimeOffset time) => Times.Find(each => each > time);

    private static DateTimeOffset UtcOf(DateTimeOffset local)
    {
        var inWinter = local.AddHours(-1);
        var inSummer = local.AddHours(-2);
        if (inWinter < SummerBegins || inSummer >= SummerEnds)
        {
            return inWinter;
        }
        return inSummer < SummerBegins ? SummerBegins : inSummer;
    }
}
