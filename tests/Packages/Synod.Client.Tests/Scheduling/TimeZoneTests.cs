using System.Diagnostics;
using System.Globalization;
using Synod.Client.Scheduling;

namespace Synod.Client.Tests.Scheduling;

/// <summary>
/// Compares timetables with a wall clock that is followed quarter by quarter. Its changes come from zdump, which shares
/// no code with .NET. The tests run alone, because they replace the zone files of the process.
/// </summary>
[Trait("Category", "Slow")]
[Trait("System", "Linux")]
[Collection(nameof(TimeZoneTests))]
[CollectionDefinition(nameof(TimeZoneTests), DisableParallelization = true)]
public sealed class TimeZoneTests : IDisposable
{
    private static readonly TimeSpan Quarter = TimeSpan.FromMinutes(15);

    private static readonly Sample[] Samples =
    [
        new("0 * * * *", RunsInBothHours: true, static wall => wall.Minute == 0),
        new("@hourly", RunsInBothHours: true, static wall => wall.Minute == 0),
        new("*/15 * * * *", RunsInBothHours: true, static _ => true),
        new("30 1-2 * * *", RunsInBothHours: true, static wall => wall is { Hour: 1 or 2, Minute: 30 }),
        new("@daily", RunsInBothHours: false, static wall => wall is { Hour: 0, Minute: 0 }),
        new("30 2 * * *", RunsInBothHours: false, static wall => wall is { Hour: 2, Minute: 30 }),
        new("0,45 0,1,2,3,23 * * *", RunsInBothHours: false,
            static wall => wall is { Hour: < 4 or 23, Minute: 0 or 45 }),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("synod-zones-").FullName;
    private readonly string? _formerFolder = Environment.GetEnvironmentVariable("TZDIR");

    public void Dispose()
    {
        UseZones(_formerFolder);
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("fat")]
    [InlineData("slim")]
    public void Each_change_of_the_next_twelve_years_loses_and_doubles_nothing(string kind)
    {
        Run("/usr/sbin/zic", "-b", kind, "-d", _folder, "/usr/share/zoneinfo/tzdata.zi");
        UseZones(_folder);
        var zones = Directory.GetFiles(_folder, "*", SearchOption.AllDirectories)
            .DistinctBy(static file => Convert.ToBase64String(File.ReadAllBytes(file)))
            .Select(file => Path.GetRelativePath(_folder, file));
        var changes = ChangesOf(zones);
        Assert.True(changes.Count > 2000, $"zdump has listed only {changes.Count} changes");

        foreach (var (zone, sample) in changes.GroupBy(static each => each.Zone).SelectMany(
            static zone => Samples, static (zone, sample) => (zone, sample)))
        {
            var timetable = new Timetable(sample.Cron, zone.Key);
            foreach (var change in zone)
            {
                AssertFollows(timetable, change, OccurrencesAround(change, sample));
            }
        }
    }

    private static void AssertFollows(Timetable timetable, Change change, List<DateTimeOffset> expected)
    {
        for (var time = change.At.AddHours(-27); time < change.At.AddHours(3); time += Quarter)
        {
            var next = expected.Find(each => each > time);
            if (timetable.After(time) != next || timetable.InZone(time).Offset != change.OffsetAt(time))
            {
                Assert.Fail($"{change}: {timetable.Expression} after {time:u} is not {timetable.After(time):u}");
            }
        }
    }

    private static List<DateTimeOffset> OccurrencesAround(Change change, Sample sample)
    {
        List<DateTimeOffset> occurrences = [];
        var begin = change.At.AddDays(-2);
        var highest = begin.UtcDateTime + change.Before;
        for (var time = begin + Quarter; time < change.At.AddDays(2); time += Quarter)
        {
            var wall = time.UtcDateTime + change.OffsetAt(time);
            var runs = sample.RunsInBothHours && sample.Matches(wall);
            while (highest < wall)
            {
                highest += Quarter;
                runs |= sample.Matches(highest);
            }
            if (runs)
            {
                occurrences.Add(time);
            }
        }
        return occurrences;
    }

    /// <summary>For each change, zdump prints a line for the second before it, and one for its first second.</summary>
    private static List<Change> ChangesOf(IEnumerable<string> zones)
    {
        var years = $"{DateTime.UtcNow.Year},{DateTime.UtcNow.Year + 12}";
        var lines = Run("zdump", ["-V", "-c", years, .. zones]).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return [.. lines.Chunk(2).Select(static pair => new Change(
            pair[1][0],
            DateTimeOffset.ParseExact(
                string.Join(' ', pair[1][2..6]), "MMM d HH:mm:ss yyyy", CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal),
            OffsetIn(pair[0]), OffsetIn(pair[1])))];

        static TimeSpan OffsetIn(string[] line) =>
            TimeSpan.FromSeconds(int.Parse(line[^1]["gmtoff=".Length..], CultureInfo.InvariantCulture));
    }

    private static void UseZones(string? folder)
    {
        Environment.SetEnvironmentVariable("TZDIR", folder);
        TimeZoneInfo.ClearCachedData();
    }

    private static string Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output;
    }

    private sealed record Sample(string Cron, bool RunsInBothHours, Func<DateTime, bool> Matches);

    private sealed record Change(string Zone, DateTimeOffset At, TimeSpan Before, TimeSpan After)
    {
        public TimeSpan OffsetAt(DateTimeOffset time) => time < At ? Before : After;
    }
}
