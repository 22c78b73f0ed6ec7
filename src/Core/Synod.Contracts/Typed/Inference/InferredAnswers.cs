using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>Keeps the answers of a state without the contract.</summary>
internal sealed class InferredAnswers(UnitOfWork work, Type type) : IAnswers
{
    private readonly StateJson _json = work.Json;
    private readonly AnswerFormats _formats = new(work.Schema, work.Json, type);

    public (byte[] Json, List<StoredEnum>? Enums) Write(object? answer, AnswerNote note)
    {
        var own = _json.Inferred.Verified(answer, _json.Write(answer, type), type);
        var written = _formats.Convert(own, null, (format, part) =>
        {
            var version = format.WrittenVersionIn(work.Rows);
            if ((version > 0 || format.Table == RowKey.Answers) && !note.Names(format))
            {
                note.Versions.Add((format.Name, version));
            }
            var older = version == format.Version ? null : format.Downgrade(part.DeepClone(), version);
            return older is null || JsonNode.DeepEquals(format.Upgrade(RowText.Reparsed(older)!, version), part)
                || ReadsAgain(format, new(RowText.BytesOf(older), version), part)
                ? older
                : throw RowFormat.NeedsNewVersion($"The answer {format.Type.Name}");
        });
        new AnswerEnums(work, type, note).Record(own);
        return (written, _json.Stored.EnumsOf(own, type, 0));
    }

    public (object? Answer, List<StoredEnum>? Enums) Read(byte[] stored, AnswerNote? note, string what)
    {
        // Without a note the format is unknown, and an upgrade could convert the answer a second time.
        var json = note is null ? stored : Upgraded(stored, note, what);
        var writers = note is null ? null : new Writers(note);
        var (answer, enums, _) = _json.Inferred.Read(new(json, 0), type, [], what, IAnswers.Remedy, writers);
        if (note is not null)
        {
            new AnswerEnums(work, type, note).Check(json, what);
        }
        // The checksum has the paths of the enums, so it says nothing after a rename.
        return (answer, json == stored ? enums : null);
    }

    /// <summary>A removal also takes the result of a calculation with that name, which the type gives again.</summary>
    private bool ReadsAgain(RowFormat format, Row older, JsonNode part) =>
        format.Upgrades.Skip((int)older.Upgrades).Any(static upgrade => upgrade.Target is PropertyRemoval)
        && _json.Inferred.IsSame(
            _json.Inferred.Read(older, format.Type, format.Upgrades, "its older format", "").Value,
            RowText.BytesOf(part), format.Type);

    /// <summary>The answer in the own formats; the same array if it has them.</summary>
    private byte[] Upgraded(byte[] stored, AnswerNote note, string what)
    {
        _formats.RefuseUnknown(stored, note, what);
        return _formats.Convert(stored, note, (format, part) => note.VersionOf(format) < format.Version
            ? format.Upgrade(part.DeepClone(), note.VersionOf(format))
            : null);
    }

    private sealed class Writers(AnswerNote note) : IWriters
    {
        public bool AreDescribed => note.AreDescribed;

        public bool TellApart(string unknown, string absent) => note.Has(absent);

        public bool HaveData(string path, bool isNull) => !isNull && (!AreDescribed || Store(path));

        public bool Store(string path) => note.Store(path);
    }
}
