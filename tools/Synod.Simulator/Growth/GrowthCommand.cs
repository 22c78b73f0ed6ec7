using System.CommandLine;

namespace Synod.Simulator.Growth;

/// <summary>Prints the counts that the tests compare with <c>tests/Synod.Simulator.Tests/growth.md</c>.</summary>
internal static class GrowthCommand
{
    public static Command Create()
    {
        var suites = new Argument<string[]>("sections")
        {
            Description = "Sections of tests/Synod.Simulator.Tests/growth.md. Without any, all run.",
        };
        suites.AcceptOnlyFromAmong([.. Suite.All.Keys]);
        var command = new Command("growth", "Counts the work of each request at a size and at ten times that size.")
        {
            suites,
        };
        command.SetAction(given =>
            Array.ForEach(given.GetValue(suites) is [_, ..] named ? named : [.. Suite.All.Keys], Print));
        return command;
    }

    private static void Print(string suite)
    {
        var dimensions = Suite.All[suite]().Dimensions;
        Console.WriteLine($"## {suite}");
        PrintRow("request", dimensions.Select(static each => $"{each.Name} ({each.Size})"));
        foreach (var (name, costs) in CountingProduct.Measure(suite))
        {
            PrintRow(name, dimensions.Select(
                (_, column) => GrowthJudge.IncreaseOf(name, costs, column)?.ToString() ?? Bounds.Unmeasured));
        }
    }

    private static void PrintRow(string name, IEnumerable<string> cells) =>
        Console.WriteLine($"| {name} | {string.Join(" | ", cells)} |");
}
