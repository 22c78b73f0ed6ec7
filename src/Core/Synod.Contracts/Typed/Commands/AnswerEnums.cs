using System.Text;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>Keeps the names of an answer's enums in its note, so that no number can get another meaning.</summary>
/// <remarks>The methods take the answer in the own formats.</remarks>
internal readonly struct AnswerEnums(UnitOfWork work, Type type, AnswerNote note)
{
    /// <summary>The note must have its versions already.</summary>
    public void Record(byte[] answer) =>
        note.Enums.AddRange(ValuesIn(answer, trustsCatalogs: false).SelectMany(NamesOf).Distinct());

    /// <summary>The values that neither a catalog guards nor a conversion sets.</summary>
    public List<StoredEnum> UnguardedIn(byte[] answer) => ValuesIn(answer, work.Json.HasContract);

    /// <returns>Whether the note has the names of all unguarded values.</returns>
    /// <exception cref="StateFormatException">A number had another name.</exception>
    public bool Check(byte[] answer, string what)
    {
        var kept = note.Enums.ToLookup(static each => each.Value);
        var own = UnguardedIn(answer).SelectMany(NamesOf).ToLookup(static each => each.Value);
        if (own.Any(names => kept.Contains(names.Key) && !names.Intersect(kept[names.Key]).Any()))
        {
            throw new StateFormatException(
                $"{type.Name} cannot be read from {what}: an enum in it has changed.{IAnswers.Remedy}");
        }
        return own.All(names => kept.Contains(names.Key));
    }

    private static IEnumerable<(uint Value, uint Name)> NamesOf(StoredEnum value) =>
        from number in EnumMembers.Of(value.Type).PartsOf(value.Number)
        from name in EnumMembers.Of(value.Type).Names.GetValueOrDefault(number, [""])
        select (ChecksumOf($"{value.Path}={number}"), ChecksumOf($"{value.Path}={name}"));

    private static uint ChecksumOf(FormattableString text) =>
        Crc32C.Of(Encoding.UTF8.GetBytes(FormattableString.Invariant(text)));

    private static JsonNode WithoutConverted(JsonNode part, UpgradeShape function) => function.Converted is { } path
        ? RowUpgrade.Convert(path, static _ => null, static _ => null)(part)
        : new JsonObject();

    private List<StoredEnum> ValuesIn(byte[] answer, bool trustsCatalogs)
    {
        if (!work.Json.Stored.HasEnums(type))
        {
            return [];
        }
        var versions = note.Versions;
        var rest = new AnswerFormats(work.Schema, work.Json, type).Convert(answer, versions, (format, part) =>
        {
            var kept = versions.Find(each => each.Format == format.Name);
            // The catalog of an answer says nothing about the time before its declaration.
            if (trustsCatalogs && (format.Table != RowKey.Answers || kept.Format is not null))
            {
                return new JsonObject();
            }
            var functions = format.Upgrades.Skip((int)kept.Version).Select(RowUpgrade.ShapeOf)
                .Where(static upgrade => upgrade.IsFunction).ToList();
            return functions is [] ? null : functions.Aggregate(part.DeepClone(), WithoutConverted);
        });
        return work.Json.Stored.EnumsOf(rest, type, 0);
    }
}
