using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Synod.Client.Scheduling;

/// <summary>
/// The last line of a zone file (RFC 9636), which gives the summer time after the listed changes. A slim file lists no
/// future change. .NET reads this line too, but it misses by a day where the hour is 24, 26 or -1, as in Jerusalem.
/// </summary>
/// <param name="Since">The Unix time of the last listed change.</param>
/// <param name="Standard">The offset outside the period.</param>
/// <param name="Other">The offset within it. In Ireland the period is the winter.</param>
/// <param name="Begin">The beginning of the period.</param>
/// <param name="End">Its end.</param>
internal sealed partial record YearlyRule(
    long Since, TimeSpan Standard, TimeSpan Other, YearlyRule.Change Begin, YearlyRule.Change End)
{
    private const int HeaderBytes = 44;
    private const string Name = "(?:<[^>]+>|[A-Za-z]+)";
    private const string Hours = "[+-]?[0-9]{1,3}(?::[0-5][0-9]){0,2}";
    private const string Day = @"M(?<month>1[0-2]|[1-9])\.(?<week>[1-5])\.(?<weekday>[0-6])";

    /// <summary>Null if the zone has no file, as on Windows, or no summer time.</summary>
    public static YearlyRule? Of(TimeZoneInfo zone)
    {
        var folder = Environment.GetEnvironmentVariable("TZDIR") ?? "/usr/share/zoneinfo";
        var name = !zone.HasIanaId && TimeZoneInfo.TryConvertWindowsIdToIanaId(zone.Id, out var iana) ? iana : zone.Id;
        var path = Path.Join(folder, name);
        return File.Exists(path) ? Read(File.ReadAllBytes(path)) : null;
    }

    public TimeSpan OffsetAt(DateTimeOffset time)
    {
        var begin = Begin.In(time.Year, Standard);
        var end = End.In(time.Year, Other);
        var isWithin = begin < end ? begin <= time && time < end : begin <= time || time < end;
        return isWithin ? Other : Standard;
    }

    /// <param name="file">A file that .NET has accepted.</param>
    private static YearlyRule? Read(byte[] file)
    {
        var line = LastLine().Match(Encoding.Latin1.GetString(file));
        if (!line.Success)
        {
            return null;
        }
        // The line counts offsets towards the west.
        var standard = -TimeOf(line.Groups["standard"].Value);
        var other = line.Groups["other"].Success ? -TimeOf(line.Groups["other"].Value) : standard + TimeOf("1");
        return new YearlyRule(LastChangeOf(file), standard, other, ChangeOf(0), ChangeOf(1));

        Change ChangeOf(int place) => new(
            NumberOf(Part("month", place)), NumberOf(Part("week", place)), (DayOfWeek)NumberOf(Part("weekday", place)),
            TimeOf(Part("time", place) is { Length: > 0 } time ? time : "2"));

        string Part(string name, int place) => line.Groups[name].Captures[place].Value;
    }

    /// <summary>A header ends with six counts. A block with times of four bytes precedes that with eight.</summary>
    private static long LastChangeOf(byte[] file)
    {
        const int Changes = 3;
        int[] bytesPerEntry = [1, 1, 8, 5, 6, 1];
        var second = HeaderBytes + bytesPerEntry.Select((bytes, kind) => bytes * CountOf(0, kind)).Sum();
        var changes = CountOf(second, Changes);
        return changes == 0
            ? long.MinValue
            : BinaryPrimitives.ReadInt64BigEndian(file.AsSpan(second + HeaderBytes + ((changes - 1) * sizeof(long))));

        int CountOf(int header, int kind) =>
            BinaryPrimitives.ReadInt32BigEndian(file.AsSpan(header + HeaderBytes - ((6 - kind) * sizeof(int))));
    }

    private static TimeSpan TimeOf(string text)
    {
        int[] parts = [.. text.TrimStart('+', '-').Split(':').Select(NumberOf), 0, 0];
        var time = new TimeSpan(parts[0], parts[1], parts[2]);
        return text.StartsWith('-') ? -time : time;
    }

    private static int NumberOf(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);

    [GeneratedRegex(
        $"\n{Name}(?<standard>{Hours}){Name}(?<other>{Hours})?(?:,{Day}(?:/(?<time>{Hours})|(?<time>))){{2}}\n\\z")]
    private static partial Regex LastLine();

    /// <summary>A weekday of a month, where week 5 is the last one, and the time since that day's midnight.</summary>
    internal readonly record struct Change(int Month, int Week, DayOfWeek Weekday, TimeSpan Time)
    {
        public DateTimeOffset In(int year, TimeSpan offsetBefore)
        {
            var first = new DateTimeOffset(year, Month, 1, 0, 0, 0, TimeSpan.Zero);
            var day = first.AddDays(((Weekday - first.DayOfWeek + 7) % 7) + (7 * (Week - 1)));
            return (day.Month == Month ? day : day.AddDays(-7)) + Time - offsetBefore;
        }
    }
}
