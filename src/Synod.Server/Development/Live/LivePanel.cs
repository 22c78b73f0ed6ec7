using System.Globalization;
using System.Text;

namespace Synod.Server.Development.Live;

/// <summary>
/// Lays out the live view. It does no input or output. Words have the terminal's own colour, which is readable on every
/// background. Only symbols are red or green, and a word beside each says the same.
/// </summary>
internal sealed class LivePanel(bool colours, int width, int height)
{
    public const int EventsMax = 5;
    public const int RatesMax = 60;

    private const int RuleWidth = 79;
    private const int NameWidth = 20, RateWidth = 19, KeysWidth = 66;
    private const int Plain = 0, Bold = 1, Dim = 2, Inverse = 7, Red = 31, Green = 32;
    private const char FirstWide = '\u1100';
    private const string Bars = "▁▂▃▄▅▆▇█";

    // The columns after the name and the role. A negative width aligns to the left. A narrow terminal omits the
    // columns with the highest rank, because a number that is cut off looks like another number.
    private static readonly (string Title, int Width, int Rank)[] Columns =
        [("address", -16, 4), ("ballot", 7, 1), ("slot", 12, 2), ("writes/s", 9, 0), ("sync", 10, 3)];

    /// <summary>A former leader that does not know of its successor yet has a lower round.</summary>
    public static NodeRow? LeaderOf(IEnumerable<NodeRow> nodes) =>
        nodes.Where(static node => node.Sample is { Leads: true }).MaxBy(static node => node.Sample!.Round);

    /// <summary>Returns lines that fit into the terminal.</summary>
    public IReadOnlyList<string> Draw(
        IReadOnlyList<NodeRow> nodes, IReadOnlyList<double> rates, IReadOnlyList<string> events)
    {
        var leader = LeaderOf(nodes);
        var up = nodes.Count(static node => node.Sample is not null);
        var state = up <= nodes.Count / 2 ? "no quorum" : leader is null ? "electing a leader" : $"{leader.Name} leads";
        var barCount = Math.Clamp(width - RateWidth, 0, RatesMax);
        var latest = rates.TakeLast(barCount).ToList();
        var top = latest.Append(1).Max();
        var bars = string.Concat(latest.Select(rate => Bars[(int)Math.Ceiling(rate / top * (Bars.Length - 1))]));
        List<string> lines =
        [
            Rule(Text($"Synod: {state}, {up} of {nodes.Count} up")),
            Line((Bold, "    node  role".PadRight(NameWidth) + Cells(Columns.Select(static column => column.Title)))),
            .. nodes.Select(node => Row(node, leader)),
            "",
            Line((Plain, "  writes/s "), (Green, bars.PadLeft(barCount, Bars[0])),
                (Plain, Text($"{rates.LastOrDefault(0),8:N0}"))),
            Rule("Events"),
        ];
        var room = Math.Clamp(height - lines.Count - 1, 0, EventsMax);
        lines.AddRange(events.TakeLast(room).Concat(Enumerable.Repeat("", room)).Take(room)
            .Select(text => Line((Plain, Shortened("  " + Narrow(text))))));
        var (kill, move) = width < KeysWidth
            ? (" kill/revive ", " leader ")
            : (" kill or revive a node   ", " move the leadership   ");
        lines.Add(Line(
            (Plain, "  "), (Inverse, nodes.Count == 1 ? " 1 " : Text($" 1-{nodes.Count} ")),
            (Plain, kill), (Inverse, " l "), (Plain, move), (Inverse, " q "), (Plain, " quit")));
        return [.. lines.Take(height)];
    }

    private string Row(NodeRow node, NodeRow? leader)
    {
        var (colour, symbol, role) = node switch
        {
            { Sample: null } => (Red, "×", node.AwaitsRevival ? "dead" : "no answer"),
            _ when node == leader => (Green, "◆", "leader"),
            { Sample.HasLeader: true } => (Green, "●", "follower"),
            _ => (Red, "○", "no leader"),
        };
        var ballot =
            Text($"{node.Sample?.Round}") + (node.Sample?.Round == leader?.Sample!.Round ? $".{leader?.Name}" : "");
        var sync = node.SyncSeconds is { } seconds ? Text($"{seconds * 1000:N2} ms") : "-";
        string[] cells = node.Sample is { } sample
            ? [node.Url, ballot, Text($"{sample.Slot:N0}"), Text($"{node.WritesPerSecond:N0}"), sync]
            : [node.Url];
        return Line(
            (colour, $"  {symbol} "), (node == leader ? Bold : Plain, $"{node.Name,-5} {role,-10}"),
            (Plain, Cells(cells)));
    }

    private string Cells(IEnumerable<string> texts) => string.Concat(texts.Zip(Columns, (text, column) =>
        !Fits(column.Rank) ? ""
        : " " + (column.Width < 0 ? text.PadRight(-column.Width) : text.PadLeft(column.Width))));

    private bool Fits(int rank) =>
        NameWidth + Columns.Where(column => column.Rank <= rank).Sum(static column => 1 + Math.Abs(column.Width))
        <= width;

    private string Shortened(string text) => text.Length <= width || width < 1 ? text : text[..(width - 1)] + "…";

    private string Rule(string title) =>
        Line((Dim, "── "), (Bold, title), (Dim, " ".PadRight(RuleWidth - title.Length - 3, '─')));

    private string Line(params ReadOnlySpan<(int Style, string Text)> parts)
    {
        var (line, room) = (new StringBuilder(), width);
        foreach (var (style, text) in parts)
        {
            // A log line can quote a client, whose control characters must not reach the terminal.
            var shown = string.Concat(text.Take(room).Select(static c => char.IsControl(c) ? ' ' : c));
            room -= shown.Length;
            line.Append(colours && style != Plain ? Text($"\e[{style}m{shown}\e[0m") : shown);
        }
        return line.ToString();
    }

    // A character of two columns would wrap its line, and the panel would move down with each drawing.
    private static string Narrow(string text) => string.Concat(text.Select(static c => c < FirstWide ? c : '?'));

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
