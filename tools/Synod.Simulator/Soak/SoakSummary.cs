using System.Globalization;
using Synod.Simulator.Catalog;

namespace Synod.Simulator.Soak;

/// <summary>What a soak has run and found so far, as text.</summary>
internal sealed class SoakSummary(SoakSchedule schedule, string commit, TimeProvider time)
{
    /// <summary>A defect that fails most seeds must not fill the disk.</summary>
    private const int SeedsPerGroupMax = 20;

    private const int ViolationCharactersMax = 1500;

    private readonly DateTimeOffset _began = time.GetUtcNow();

    /// <summary>Whether seeds have passed, none has failed, and no situation was missed.</summary>
    public bool IsGreen => Passed > 0 && Failed == 0;

    private IEnumerable<Tally> Tallies => schedule.Kinds.Select(static each => each.Tally);

    private IEnumerable<string> Misses => Tallies.Where(static tally => tally.IsLarge)
        .SelectMany(static tally => tally.Missed.Select(tally.DescribeMiss));

    private int Passed => Tallies.Sum(static tally => tally.Passed);

    private int Failed => Tallies.Sum(static tally => tally.Failures.Count) + Misses.Count();

    public string ToText(bool hasEnded)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var minutes = (time.GetUtcNow() - _began).TotalMinutes;
        text.WriteLine($"Commit {commit}");
        text.WriteLine($"Began at {_began:u}, and has {(hasEnded ? "ended after" : "run for")} {minutes:F0} minutes.");
        text.WriteLine($"The seeds of each world begin at {schedule.FirstSeed}.");
        WriteWorlds(text);
        WriteFailures(text);
        text.WriteLine();
        foreach (var miss in Misses)
        {
            text.WriteLine(miss);
        }
        text.WriteLine($"{Passed} passed, {Failed} failed");
        return text.ToString();
    }

    private void WriteWorlds(StringWriter text)
    {
        text.WriteLine();
        text.WriteLine($"{"world",-14}{"passed",8}{"failed",8}{"processor seconds",20}");
        foreach (var kind in schedule.Kinds)
        {
            var tally = kind.Tally;
            text.WriteLine(
                $"{tally.Kind.Name,-14}{tally.Passed,8}{tally.Failures.Count,8}{kind.Spent.TotalSeconds,20:F0}");
        }
    }

    private void WriteFailures(StringWriter text)
    {
        var groups = Tallies.SelectMany(static tally => tally.Failures)
            .GroupBy(static failure => FailureSignature.Of(failure.Violations[0]))
            .OrderByDescending(static group => group.Count());
        foreach (var group in groups)
        {
            var violation = group.First().Violations[0];
            text.WriteLine();
            text.WriteLine($"{group.Count()} failed with: {group.Key}");
            text.WriteLine($"  The first one: {violation[..Math.Min(violation.Length, ViolationCharactersMax)]}");
            text.WriteLine("  On this commit, these commands repeat them:");
            foreach (var failure in group.Take(SeedsPerGroupMax))
            {
                text.WriteLine($"    {failure.CommandWithPlan}");
            }
        }
    }
}
