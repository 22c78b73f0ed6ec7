using System.Text.RegularExpressions;

namespace Synod.Repository.Tests;

/// <summary>Each promise on the page of guarantees names a check that exists.</summary>
public sealed partial class GuaranteesPageTests
{
    private static readonly string Worlds = Repository.Read("tests/Synod.Simulation.Tests/README.md");

    private static readonly string[][] Promises =
    [
        .. Promise().Matches(Repository.Read("docs/concepts/guarantees.md")).Select(row => row.Value.Split(
            '|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)),
    ];

    public static TheoryData<string> Checks =>
        [.. Promises.SelectMany(promise => promise[^1].Split("; ")).Distinct()];

    [Fact]
    public void The_promises_are_numbered_without_a_gap()
    {
        Assert.NotEmpty(Promises);
        Assert.Equal(Promises.Select((_, place) => $"{place + 1}"), Promises.Select(promise => promise[0]));
    }

    [Theory]
    [MemberData(nameof(Checks))]
    public void A_check_is_a_rule_of_a_world_or_a_test(string check)
    {
        if (check.Split(": ") is [var world, var rule])
        {
            Assert.Contains(world, Worlds, StringComparison.Ordinal);
            Assert.Contains($"\n| {rule} |", Worlds, StringComparison.Ordinal);
        }
        else
        {
            Assert.Contains($"{check.Trim('`')}.cs", Repository.Files("tests", ".cs").Select(Path.GetFileName));
        }
    }

    [GeneratedRegex(@"^\| \d+ \|.*", RegexOptions.Multiline)]
    private static partial Regex Promise();
}
