using System.Text;
using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.Primitives.Json;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Commands;

/// <summary>Keeps the names of an answer's enums in its note, so that no number can get another meaning.</summary>
/// <remarks>The methods take the answer in the own formats.</remarks>
internal sealed class AnswerEnums(UnitOfWork work, Type type, AnswerNote note)
{
    /// <summary>The note must have its versions already.</summary>
    public void Record(byte[] answer) =>
        note.Meanings.AddRange(ValuesIn(answer, trustsCatalogs: false).SelectMany(NamesOf).Distinct());

    /// <summary>The values that neither a catalog guards nor a conversion sets.</summary>
    public List<StoredEnum> UnguardedIn(byte[] answer) => ValuesIn(answer, trustsCatalogs: true);

    /// <returns>Whether the note has the names of all unguarded values.</returns>
    /// <exception cref="StateFormatException">A number had another name.</exception>
    public bool Check(byte[] answer, string what)
    {
        var kept = note.Meanings.ToLookup(static each => each.Value);
        // The names in the note count also beside a catalog, which may never have seen the version that kept them.
        var own = ValuesIn(answer, trustsCatalogs: false).SelectMany(NamesOf).ToLookup(static each => each.Value);
        if (own.Any(names => kept.Contains(names.Key) && !names.Intersect(kept[names.Key]).Any()))
        {
            throw new StateFormatException(
                $"{type.Name} cannot be read from {what}: an enum in it has changed.{KeptAnswers.Remedy}");
        }
        return UnguardedIn(answer).SelectMany(NamesOf).All(name => kept.Contains(name.Value));
    }

    public static uint ChecksumOf(FormattableString text) =>
        Crc32C.Of(Encoding.UTF8.GetBytes(FormattableString.Invariant(text)));

    private static IEnumerable<(uint Value, uint Name)> NamesOf(StoredEnum value) =>
        from number in EnumMembers.Of(value.Type).PartsOf(value.Number)
        from name in EnumMembers.Of(value.Type).Names.GetValueOrDefault(number, [""])
        select (ChecksumOf($"{value.Path}={number}"), ChecksumOf($"{value.Path}={name}"));

    private static JsonNode WithoutConverted(JsonNode part, UpgradeShape function) => function.Converted is { } path
        ? RowUpgrade.Convert(path, static _ => null, static _ => null)(part)
        : new JsonObject();

    /// <summary>The path of a part without its subtype, because the paths of a row begin with that.</summary>
    public static string StartOf(JsonPlace part) =>
        part.Contract == part.Declared ? part.Path : RowPath.ParentOf(part.Path);

    /// <summary>The path before the renames that the kept answer lacks, so that all versions agree on it.</summary>
    private string StoredPathOf(string path, RowFormat format, string start)
    {
        if (!path.StartsWith(start, StringComparison.Ordinal) || path[start.Length..] is not ['.' or '[' or '(', ..])
        {
            return path;
        }
        var stored = UpgradesOf(format).Reverse()
            .Aggregate(RowPath.Root + path[start.Length..], static (later, upgrade) => upgrade.PathBefore(later));
        return start + stored[RowPath.Root.Length..];
    }

    private IEnumerable<UpgradeShape> UpgradesOf(RowFormat format) =>
        format.Upgrades.Skip((int)note.VersionOf(format)).Select(RowUpgrade.ShapeOf);

    private List<StoredEnum> ValuesIn(byte[] answer, bool trustsCatalogs)
    {
        if (!work.Json.Stored.HasEnums(type))
        {
            return [];
        }
        var formats = new AnswerFormats(work.Schema, work.Json, type);
        var rest = formats.Convert(answer, note, (format, part) =>
        {
            if (trustsCatalogs && AnswerFormats.IsChecked(format, note, work.Rows))
            {
                return new JsonObject();
            }
            var functions = UpgradesOf(format).Where(static upgrade => upgrade.IsFunction).ToList();
            return functions is [] ? null : functions.Aggregate(part.DeepClone(), WithoutConverted);
        });
        var values = work.Json.Stored.EnumsOf(rest, type);
        var parts = values is [] ? [] : formats.PartsOf(rest, note);
        // The items of a list have one path, and a second pass could rename a value again.
        foreach (var (format, start) in parts.Select(static part => (part.Format, StartOf(part.Place))).Distinct())
        {
            values = values.ConvertAll(value => value with { Path = StoredPathOf(value.Path, format, start) });
        }
        return values;
    }
}
