using System.Globalization;

namespace Synod.Server.Actions;

/// <summary>Formats the tables that commands print.</summary>
internal static class Columns
{
    /// <summary>Pads each cell to the width of its column. A row can lack its last cells.</summary>
    public static IEnumerable<string> Align(IReadOnlyList<string[]> rows)
    {
        var widths = rows.SelectMany(static row => row.Index())
            .AggregateBy(static cell => cell.Index, 0, static (width, cell) => Math.Max(width, cell.Item.Length))
            .ToDictionary();
        return rows.Select(row => string.Join("  ", row.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd());
    }

    public static string SizeText(long bytes)
    {
        string[] units = ["B", "KiB", "MiB", "GiB", "TiB"];
        double size = bytes;
        var unit = 0;
        while (size >= 1024 && unit < units.Length - 1)
        {
            size /= 1024;
            unit++;
        }
        return size.ToString(unit == 0 ? "0" : "0.0", CultureInfo.InvariantCulture) + " " + units[unit];
    }
}
