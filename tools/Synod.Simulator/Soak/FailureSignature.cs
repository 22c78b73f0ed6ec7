using System.Text.RegularExpressions;

namespace Synod.Simulator.Soak;

/// <summary>The part of a violation that failures with the same cause have in common.</summary>
internal static partial class FailureSignature
{
    /// <summary>What follows usually describes the state of the members, which differs from seed to seed.</summary>
    private const int WordsMax = 10;

    /// <summary>The rule and the first words without their numbers. An exception also has its place.</summary>
    public static string Of(string violation)
    {
        var firstLine = Instant().Replace(violation.Split('\n')[0], "");
        var words = Number().Replace(Description().Replace(firstLine, ""), "#").Split(' ');
        var place = Frame().Matches(violation).Select(static frame => frame.Groups[1].Value)
            .FirstOrDefault(static method => !method.StartsWith("Synod.Paxos.Check.", StringComparison.Ordinal));
        return string.Join(' ', words.Take(WordsMax)) + (place is null ? "" : $" at {place}");
    }

    [GeneratedRegex(@", at \d+ ms")]
    private static partial Regex Instant();

    [GeneratedRegex(@": [a-z]\d+\S* (is|does not serve) .*")]
    private static partial Regex Description();

    [GeneratedRegex(@"\b[0-9a-f]{8,}\b|\d+")]
    private static partial Regex Number();

    [GeneratedRegex(@"^\s+at (Synod\.[^(]+)\(", RegexOptions.Multiline)]
    private static partial Regex Frame();
}
