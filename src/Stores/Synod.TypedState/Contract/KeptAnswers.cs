using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Json;

namespace Synod.TypedState.Contract;

/// <summary>
/// Writes and reads the answers of one type that are kept for request ids. A part whose type a table or
/// <see cref="AnswerUpgrades"/> declares is written and read like a row of that.
/// </summary>
/// <remarks>The caller compares the names of the enums by a checksum, unless they are null.</remarks>
internal sealed class KeptAnswers(UnitOfWork work, Type type)
{
    public const string Remedy =
        " The command was carried out, by another version of the application. Declare UpgradeAnswers for the type.";

    private readonly StateJson _json = work.Json;
    private readonly PlainType _own = work.Json.PlainTypeOf(type);
    private readonly RowCodec _codec = new(work.Rows, work.Json);
    private readonly AnswerFormats _formats = new(work.Schema, work.Json, type);

    /// <summary>The answer as all members can read it. The note gets the versions of its formats.</summary>
    public (byte[] Json, List<StoredEnum>? Enums) Write(object? answer, AnswerNote note)
    {
        var what = $"The answer {type.Name}";
        var own = _json.Write(answer, type);
        if (_own.NeedsReadBack)
        {
            _json.Verified(own, type);
        }
        if (_own.Layout.FirstMismatchIn(own) is { } mismatch)
        {
            throw new StateFormatException($"{what} cannot be stored, because {mismatch}.");
        }
        var isDowngraded = false;
        var written = _formats.Convert(own, null, (format, part) =>
        {
            var row = _codec.Write(what, format, RowText.BytesOf(part));
            isDowngraded |= row.Upgrades < format.Version;
            if (!note.Names(format))
            {
                note.Versions.Add((format.Name, row.Upgrades));
            }
            return RowText.Parse(row.Json);
        });
        var enums = new AnswerEnums(work, type, note);
        enums.Record(own);
        new AnswerUnits(work, type, note).Record(own);
        // The own type does not have the names of an older format.
        return (written, isDowngraded && enums.UnguardedIn(own) is [] ? null : EnumsOf(written));
    }

    /// <exception cref="StateFormatException">The type has changed, and has no upgrade.</exception>
    public (object? Answer, List<StoredEnum>? Enums) Read(byte[] stored, AnswerNote? note, string what)
    {
        // Without a note the format is unknown, and an upgrade could convert the answer a second time.
        List<RowFormat> converted = [];
        var upgraded = note is null ? stored : Upgraded(stored, note, what, converted);
        var node = RowText.Parse(upgraded);
        foreach (var each in _own.Layout.ObjectsIn(node))
        {
            RefuseUndeclaredChange(each, note, what, converted);
            foreach (var name in each.Layout.Shape.IsOpen ? [] : each.UnknownNames)
            {
                each.Members.Remove(name);
            }
        }
        _own.Layout.Complete(node);
        var bytes = RowText.BytesOf(node);
        if (_own.Layout.FirstMismatchIn(bytes) is { } mismatch)
        {
            throw Refusal(what, mismatch.ToString());
        }
        RefuseOtherUnit(upgraded, note, what);
        if (note is null && EnumsOf(stored) is not [])
        {
            throw new StateFormatException(
                $"The command was carried out, but format 5 has not kept the names of the enums in {what}.");
        }
        // Formats 6 and 7 have only one checksum of all names. It must then prove them.
        var areNamesProven = note is null || new AnswerEnums(work, type, note).Check(upgraded, what);
        return (_json.Read(bytes, type, what, Remedy), areNamesProven ? null : EnumsOf(stored));
    }

    /// <summary>It adds the formats whose upgrades and defaults it has applied to a list.</summary>
    private byte[] Upgraded(byte[] stored, AnswerNote note, string what, List<RowFormat> converted)
    {
        _formats.RefuseUnknown(stored, note, what);
        var upgraded = _formats.Convert(stored, note, Upgrade);
        var missed = work.Schema.Formats.Where(note.Names).Concat(_formats.WrittenFormatsOf(upgraded, note))
            .FirstOrDefault(format => !converted.Contains(format) && note.VersionOf(format) < format.Version);
        return missed is null ? upgraded : throw Refusal(what, $"a part of it lacks the upgrades of {missed.Name}");

        JsonNode? Upgrade(RowFormat format, JsonNode part)
        {
            if (!converted.Contains(format))
            {
                converted.Add(format);
            }
            return _codec.Upgraded(what, part.DeepClone(), note.VersionOf(format), format);
        }
    }

    /// <summary>No catalog has checked the other types. After a rename, a default would replace the value.</summary>
    /// <remarks>A later declaration has added its defaults already. Only the note then shows what was absent.</remarks>
    private void RefuseUndeclaredChange(LaidObject stored, AnswerNote? note, string what, List<RowFormat> converted)
    {
        var path = stored.Layout.Shape.Path;
        foreach (var unknown in stored.UnknownNames.Where(IsData))
        {
            var hasUncheckedDefaults = converted.Count > 0 && !AreChecked(converted, note!, unknown);
            if (Array.Find(stored.Layout.Properties, each => IsAbsent(each, hasUncheckedDefaults)) is { } absent)
            {
                throw Refusal(what, $"it has {unknown} and lacks {absent.Name}");
            }
        }

        bool IsAbsent(Layout property, bool hasUncheckedDefaults) =>
            !stored.Members.ContainsKey(property.Name) || (hasUncheckedDefaults && !note!.Has(property.Shape.Path));

        bool IsData(string name) => note is not { AreDescribed: true } || note.Store($"{path}.{name}");
    }

    /// <summary>
    /// A version without the contract has left no shape unless it wrote a row. So a property that no catalog has comes
    /// from a version that none has seen, whenever that has run.
    /// </summary>
    private bool AreChecked(List<RowFormat> formats, AnswerNote note, string property) =>
        formats.TrueForAll(format => AnswerFormats.IsChecked(format, note, work.Rows))
        && formats.Exists(format => Catalog.In(work.Rows, format.Name)?.HasProperty(property) == true);

    private void RefuseOtherUnit(byte[] answer, AnswerNote? note, string what)
    {
        var changed = note is null ? null : new AnswerUnits(work, type, note).FirstChangedIn(answer);
        if (changed is { Source: var (owner, name) })
        {
            throw new StateFormatException(
                $"{type.Name} cannot be read from {what}: the two versions have different conversions for "
                + $"{owner.Name}.{name}.{Remedy} Give it the conversions that the answer lacks.");
        }
    }

    private List<StoredEnum> EnumsOf(byte[] json) => _json.Stored.EnumsOf(json, type);

    private StateFormatException Refusal(string what, string reason) =>
        new($"{type.Name} cannot be read from {what}: {reason}.{Remedy}");
}
