using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Synod.Server.Actions;
using Synod.Server.RowTools;
using static System.FormattableString;

namespace Synod.Server.Undo;

/// <summary>Prints the plan and the result of each part, as a table or as one line of JSON.</summary>
internal sealed class UndoReport(TextWriter output, string source, bool asJson)
{
    private const int ShownNameMax = 60;

    public static string TextOf(ReadOnlySpan<byte> name) =>
        Utf8.IsValid(name) ? Encoding.UTF8.GetString(name) : "0x" + Convert.ToHexStringLower(name);

    /// <summary>Prints a sentence that JSON does not need.</summary>
    public void Say(string line)
    {
        if (!asJson)
        {
            output.WriteLine(RowActions.Printable(line));
        }
    }

    public void Print(Part part, Tally tally, bool isPlan)
    {
        var note = isPlan ? part.Note : null;
        if (asJson)
        {
            output.WriteLine(JsonText.Write(json =>
            {
                json.WriteString("stage", isPlan ? "plan" : "result");
                json.WriteString("source", source);
                json.WriteString("store", part.Store);
                json.WriteString("part", part.Title);
                json.WriteString("note", note);
                WriteGroups(json, part, tally);
            }));
            return;
        }
        Say(isPlan ? $"{part.Title}, at {string.Join(',', part.Target.Addresses)}:" : $"{part.Title}:");
        foreach (var group in tally.Groups)
        {
            var examples = group.Examples.Select(
                each => Shorten(part.Show(each.Name)) + (each.Message is null ? "" : $" ({each.Message})"));
            var more = group.Count > group.Examples.Count ? ", ..." : "";
            Say(Invariant($"  {group.Count,7}  {LabelOf(group.Verdict, isPlan)}: {string.Join(", ", examples)}{more}"));
        }
        if (note is not null)
        {
            Say($"  {note}");
        }
    }

    private static void WriteGroups(Utf8JsonWriter json, Part part, Tally tally)
    {
        var groups = tally.Groups.ToDictionary(static group => group.Verdict);
        json.WriteStartObject("counts");
        foreach (var verdict in Enum.GetValues<Verdict>())
        {
            json.WriteNumber(NameOf(verdict), groups.GetValueOrDefault(verdict)?.Count ?? 0);
        }
        json.WriteEndObject();
        json.WriteStartArray("examples");
        foreach (var group in tally.Groups)
        {
            foreach (var (name, message) in group.Examples)
            {
                json.WriteStartObject();
                json.WriteString("verdict", NameOf(group.Verdict));
                json.WriteString("name", part.Show(name));
                json.WriteString("message", message);
                json.WriteEndObject();
            }
        }
        json.WriteEndArray();
    }

    private static string NameOf(Verdict verdict) => JsonNamingPolicy.CamelCase.ConvertName(verdict.ToString());

    private static string Shorten(string name) => name.Length > ShownNameMax ? name[..ShownNameMax] + "..." : name;

    private static string LabelOf(Verdict verdict, bool isPlan) => verdict switch
    {
        Verdict.Create => isPlan ? "to create" : "created",
        Verdict.Replace => isPlan ? "to replace" : "replaced",
        Verdict.Delete => isPlan ? "to delete" : "deleted",
        Verdict.Equal => "equal",
        Verdict.Changed => "changed since, left without --replace",
        Verdict.Newer => "added since, left without --delete",
        Verdict.Lock => "skipped, lock",
        Verdict.Leased => "skipped, has a lease",
        Verdict.Ephemeral => "skipped, ephemeral",
        Verdict.Expired => "skipped, expired",
        Verdict.Expiring => "skipped, has a time to live now",
        Verdict.Lost => "skipped, the backup lacks the content",
        Verdict.Unreadable => "skipped, cannot be compared",
        Verdict.Conflict => "left, conflicts with a newer change",
        _ => "refused",
    };
}
