using System.Globalization;

namespace Synod.Benchmark.Reports;

/// <summary>Prints the results as a table in Markdown, with aligned columns.</summary>
internal static class ResultTable
{
    private const string Missing = "-";

    private static readonly (string Title, Func<RowResult, string> Cell)[] Columns =
    [
        ("row", static row => row.Name),
        ("ratio", static row => Short(row.Ratio)),
        ("Synod /s", static row => Short(row.Ours?.Rate)),
        ("peer", static row => row.Peer?.System ?? Missing),
        ("peer /s", static row => Short(row.Peer?.Rate)),
        ("servers µs", Both(static figures => figures.Cost.ServerMicroseconds)),
        ("client µs", Both(static figures => figures.Cost.ClientMicroseconds)),
        ("syncs", Both(static figures => figures.Cost.Syncs)),
        ("disk bytes", Both(static figures => figures.Cost.DiskBytes)),
        ("network bytes", Both(static figures => figures.Cost.NetworkBytes)),
    ];

    public static string Summary(RowResult row) => row.Failures.Count > 0
        ? $"{row.Name} FAILED on {string.Join("; ", row.Failures)}"
        : $"{row.Name}: {Short(row.Ours?.Rate)}/s, ratio {Short(row.Ratio)}";

    public static void Write(IReadOnlyList<RowResult> results, TextWriter output)
    {
        var worstFirst = results.OrderBy(static row => row.Failures.Count == 0)
            .ThenBy(static row => row.Ratio ?? double.MaxValue).ToList();
        List<string[]> lines =
        [
            Array.ConvertAll(Columns, static column => column.Title),
            .. worstFirst.Select(static row => Array.ConvertAll(Columns, column => column.Cell(row))),
        ];
        int[] widths = [.. Columns.Select((_, column) => lines.Max(line => line[column].Length))];
        lines.Insert(1, [.. widths.Select(static (width, column) => (column == 0 ? "" : ":").PadLeft(width, '-'))]);
        foreach (var line in lines)
        {
            var cells = line.Select(
                (cell, column) => column == 0 ? cell.PadRight(widths[column]) : cell.PadLeft(widths[column]));
            output.WriteLine($"| {string.Join(" | ", cells)} |");
        }
        output.WriteLine();
        output.WriteLine("Costs are those of one operation, with the peer's in brackets.");
        foreach (var row in worstFirst.Where(static row => row.Failures.Count > 0))
        {
            output.WriteLine(Summary(row));
        }
    }

    /// <summary>Three digits, because the next run changes the others.</summary>
    public static string Short(double? number)
    {
        if (number is not { } value || !double.IsFinite(value))
        {
            return Missing;
        }
        var rounded = double.Parse(value.ToString("G3", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
        return rounded.ToString("#,0.###", CultureInfo.InvariantCulture);
    }

    private static Func<RowResult, string> Both(Func<Figures, double> figure) => row =>
        (row.Ours is null ? Missing : Short(
            figure(row.Ours))) + (row.Peer is null ? "" : $" ({Short(figure(row.Peer))})");
}
