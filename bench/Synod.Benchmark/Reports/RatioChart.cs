using System.Net;

namespace Synod.Benchmark.Reports;

/// <summary>Bars from the peer's rate, on a logarithmic scale. So half as fast is as long as twice as fast.</summary>
internal static class RatioChart
{
    private const int RowPixels = 26;
    private const int WidthPixels = 860;
    private const int LabelPixels = 400;
    private const int MarginPixels = 60;

    public static string Draw(IReadOnlyList<RowResult> results)
    {
        var rows = results.Where(static row => row.Ratio > 0).ToList();
        var sizes = rows.ConvertAll(static row => Math.Log(row.Ratio!.Value));
        var low = sizes.Append(0).Min();
        var scale = (WidthPixels - LabelPixels - MarginPixels) / Math.Max(sizes.Append(0).Max() - low, 1);
        var equal = LabelPixels - (low * scale);
        var height = (RowPixels * (rows.Count + 1)) + 8;
        var bars =
            rows.Select((row, place) => Bar(row, (place + 1) * RowPixels, equal, equal + (sizes[place] * scale)));
        return $"""
            <svg xmlns="http://www.w3.org/2000/svg" width="{WidthPixels}" height="{height}" font-family="sans-serif" font-size="13">
            <rect width="100%" height="100%" fill="white"/>
            <text x="{equal:0}" y="18" text-anchor="middle">equal</text>
            {string.Join('\n', bars)}
            <path d="M{equal:0} 22V{height}" stroke="black"/></svg>

            """;
    }

    private static string Bar(RowResult row, int top, double equal, double end) => $"""
        <text x="8" y="{top + 15}">{WebUtility.HtmlEncode($"{row.Name}, beside {row.Peer!.System}")}</text>
        <rect x="{Math.Min(equal, end):0}" y="{top}" width="{Math.Abs(end - equal):0}" height="20" fill="{(end > equal ? "#4f46e5" : "#a04d00")}"/>
        <text x="{Math.Max(equal, end) + 6:0}" y="{top + 15}">{ResultTable.Short(row.Ratio)} ×</text>
        """;
}
