namespace Synod.Simulator.Growth;

/// <summary>
/// The table of one suite in <c>tests/Synod.Simulator.Tests/growth.md</c>. Each row has one word for each column.
/// </summary>
internal sealed record GrowthTable(string[] Columns, Dictionary<string, string[]> Rows)
{
    public static GrowthTable Read(string page, string suite)
    {
        var lines = page.Split('\n', StringSplitOptions.TrimEntries)
            .SkipWhile(line => line != $"## {suite}").Skip(1)
            .TakeWhile(static line => !line.StartsWith('#'))
            .Where(static line => line.StartsWith("| ", StringComparison.Ordinal))
            .Select(static line => line.Replace("`", "", StringComparison.Ordinal).Trim('|'))
            .Select(static line => line.Split('|', StringSplitOptions.TrimEntries))
            .ToList();
        var dimensions = Suite.All[suite]().Dimensions;
        var headings = Array.ConvertAll(dimensions, static each => $"{each.Name} ({each.Size})");
        if (lines.Count == 0 || !lines[0].Skip(1).SequenceEqual(headings)
            || lines.Exists(cells => cells.Length != lines[0].Length))
        {
            throw new InvalidDataException(
                $"The section {suite} needs a table with these columns: | request | {string.Join(" | ", headings)} |");
        }
        return new GrowthTable(
            Array.ConvertAll(dimensions, static each => each.Name),
            lines.Skip(1).ToDictionary(static cells => cells[0], static cells => cells[1..]));
    }
}
