using System.Text;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Keeps the answers of a <see cref="ContractState"/>. A part whose type a table or <see cref="AnswerUpgrades"/>
/// declares is written and read like a row of that.
/// </summary>
internal sealed class ContractAnswers(UnitOfWork work, Type type) : IAnswers
{
    private readonly StateJson _json = work.Json;
    private readonly PlainType _own = work.Json.PlainTypeOf(type);
    private readonly ContractCodec _codec = new(work.Rows, work.Json);
    private readonly AnswerFormats _formats = new(work.Schema, work.Json, type);

    /// <summary>The catalogs guard the enums of rows.</summary>
    private List<Type> UnguardedEnums => field ??=
        [.. _own.Enums.Except(work.Schema.Formats.SelectMany(format => _json.PlainTypeOf(format.Type).Enums))];

    private bool HasUnguardedEnums => UnguardedEnums.Count > 0;

    public (byte[] Json, List<StoredEnum>? Enums) Write(object? answer, AnswerNote note)
    {
        var what = $"The answer {type.Name}";
        var own = _json.Write(answer, type);
        if (_own.HasConverters)
        {
            _json.Verified(own, type);
        }
        if (_own.Layout.FirstMismatchIn(own) is { } mismatch)
        {
            throw new StateFormatException($"{what} cannot be stored, because {mismatch}.");
        }
        var written = _formats.Convert(own, [], (format, part) =>
        {
            var row = _codec.Write(what, format, RowText.BytesOf(part));
            if (!note.Versions.Contains((format.Name, row.Upgrades)))
            {
                note.Versions.Add((format.Name, row.Upgrades));
            }
            return RowText.Parse(row.Json);
        });
        note.Enums.AddRange(NamesIn(own));
        return (written, HasUnguardedEnums && FitsExactly(written) ? EnumsOf(written) : null);
    }

    public (object? Answer, List<StoredEnum>? Enums) Read(byte[] stored, AnswerNote? note, string what)
    {
        // Without a note the format is unknown, and an upgrade could convert the answer a second time.
        var node = RowText.Parse(note is null ? stored : Upgraded(stored, note, what));
        foreach (var each in _own.Layout.ObjectsIn(node))
        {
            RefuseUndeclaredChange(each, note, what);
            foreach (var name in each.Layout.Shape.IsOpen ? [] : each.UnknownNames)
            {
                each.Members.Remove(name);
            }
        }
        _own.Layout.Complete(node);
        var bytes = RowText.BytesOf(node);
        if (NamesIn(bytes).Any(
            now => note?.Enums.Exists(kept => kept.Value == now.Value && kept.Names != now.Names) == true))
        {
            throw Refusal(what, "an enum in it has changed");
        }
        return _own.Layout.FirstMismatchIn(bytes) is { } mismatch
            ? throw Refusal(what, mismatch.ToString())
            : (_json.Read(bytes, type, what, IAnswers.Remedy), CanCompareEnums(stored, note) ? EnumsOf(stored) : null);
    }

    private byte[] Upgraded(byte[] stored, AnswerNote note, string what)
    {
        _formats.RefuseNewer(note.Versions, what);
        var unused = note.Versions.ToList();
        var upgraded = _formats.Convert(stored, note.Versions, Upgrade);
        var missed = Array.Find(
            work.Schema.Formats, own => unused.Exists(kept => kept.Format == own.Name && kept.Version < own.Version));
        return missed is null ? upgraded : throw Refusal(what, $"a part of it lacks the upgrades of {missed.Name}");

        JsonNode? Upgrade(RowFormat format, JsonNode part)
        {
            var kept = note.Versions.Find(each => each.Format == format.Name);
            unused.Remove(kept);
            return _codec.Upgraded(what, part.DeepClone(), kept.Version, format);
        }
    }

    /// <summary>No catalog has checked the other types. After a rename, a default would replace the value.</summary>
    private void RefuseUndeclaredChange(LaidObject stored, AnswerNote? note, string what)
    {
        var path = stored.Layout.Shape.Path;
        if (Array.Find(stored.Layout.Properties, each => !stored.Members.ContainsKey(each.Name)) is { } absent
            && stored.UnknownNames.Find(IsData) is { } unknown)
        {
            throw Refusal(what, $"it has {unknown} and lacks {absent.Name}");
        }

        bool IsData(string name) => note is not { AreDescribed: true } || note.Store($"{path}.{name}");
    }

    /// <summary>
    /// An answer from before the contract has only one checksum. That can also cover enums of calculations, and of rows
    /// of another version.
    /// </summary>
    private bool CanCompareEnums(byte[] stored, AnswerNote? note) =>
        HasUnguardedEnums && (FitsExactly(stored) || (note is not null && ShowsAllEnums(stored, note)));

    private bool ShowsAllEnums(byte[] stored, AnswerNote note)
    {
        var isOlder = false;
        _formats.Convert(stored, note.Versions, (format, _) =>
        {
            isOlder |= note.Versions.Find(kept => kept.Format == format.Name).Version < format.Version;
            return null;
        });
        return !isOlder && _own.Layout.ObjectsIn(RowText.Parse(stored)).All(each => each.UnknownNames.TrueForAll(
            name => !each.Layout.Shape.IsOpen && note.Store($"{each.Layout.Shape.Path}.{name}")));
    }

    private IEnumerable<(uint Value, uint Names)> NamesIn(byte[] json) =>
        from each in HasUnguardedEnums ? EnumsOf(json) : []
        where UnguardedEnums.Contains(each.Type)
        let value = FormattableString.Invariant($"{each.Path}={each.Number}")
        select (Crc32C.Of(Encoding.UTF8.GetBytes(value)), StoredEnum.ChecksumOf([each]));

    private bool FitsExactly(byte[] json) => _own.Layout.FirstMismatchIn(json, allowsUnknown: false) is null;

    private List<StoredEnum> EnumsOf(byte[] json) => _json.Stored.EnumsOf(json, type, 0);

    private StateFormatException Refusal(string what, string reason) =>
        new($"{type.Name} cannot be read from {what}: {reason}.{IAnswers.Remedy}");
}
