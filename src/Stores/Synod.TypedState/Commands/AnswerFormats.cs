using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.Primitives.Json;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Commands;

/// <summary>
/// Converts kept answers between versions. A part of an answer has the upgrades that are declared for its type: by
/// <see cref="AnswerUpgrades"/>, or else by a table or cell of objects.
/// </summary>
internal readonly struct AnswerFormats(StateSchema schema, StateJson json, Type type)
{
    /// <summary>
    /// Whether the cluster has checked each change of a format since it kept the answer. Nothing has checked the time
    /// before the declaration. A note from before the contract omits tables without upgrades.
    /// </summary>
    public static bool IsChecked(RowFormat format, AnswerNote note, Rows rows) =>
        note.Names(format) || Catalog.In(rows, format.Name)?.MovedSince <= note.Stamp;

    /// <exception cref="StateFormatException">The answer has a format that this version lacks.</exception>
    public void RefuseUnknown(byte[] answer, AnswerNote note, string what)
    {
        var formats = schema.Formats;
        if (note.Versions.Exists(
            kept => kept.Version > (Array.Find(formats, own => own.Name == kept.Format)?.Version ?? 0)))
        {
            throw new StateFormatException(
                $"A newer version of the application has carried out the command, and has written {what}.");
        }
        // The note of a declared answer lacks the formats of its rows. An upgrade could convert them a second time.
        var lacked = note.Versions.Select(static kept => kept.Format).Except(formats.Select(static own => own.Name))
            .FirstOrDefault(static name => name.StartsWith(RowKey.Answers, StringComparison.Ordinal));
        if (lacked is not null && PartsOf(answer, note).Exists(part => !note.Names(part.Format)))
        {
            throw new StateFormatException(
                $"The command was carried out, but {what} needs a version that declares {lacked} by UpgradeAnswers.");
        }
    }

    /// <summary>The parts that <see cref="Convert"/> changes.</summary>
    public List<(RowFormat Format, JsonPlace Place)> PartsOf(byte[] answer, AnswerNote note) =>
        PartsOf(answer, FormatsFor(note), note);

    /// <summary>The parts as the writer has seen them: a later declaration does not hide the rows inside.</summary>
    public IEnumerable<RowFormat> WrittenFormatsOf(byte[] answer, AnswerNote note)
    {
        var formats = Array.FindAll(schema.Formats, each => each.Table != RowKey.Answers || note.Names(each));
        return PartsOf(answer, formats, note).Select(static part => part.Format);
    }

    /// <param name="answer">The JSON.</param>
    /// <param name="note">That of a kept answer; null for a new one.</param>
    /// <param name="convert">Gives the replacement of a part, or null.</param>
    public byte[] Convert(byte[] answer, AnswerNote? note, Func<RowFormat, JsonNode, JsonNode?> convert)
    {
        JsonNode? changed = null;
        foreach (var (format, place) in PartsOf(answer, FormatsFor(note), note))
        {
            if (convert(format, place.Node) is { } converted)
            {
                changed = place.Outer is null ? converted : place.Root.Node;
                Replace(place.Node, converted);
            }
        }
        return changed is null ? answer : RowText.BytesOf(changed);
    }

    private static bool IsOfAnswers(RowFormat format) => format.Table == RowKey.Answers;

    private static bool IsInside(JsonNode? part, JsonNode outer) =>
        part is not null && (part == outer || IsInside(part.Parent, outer));

    private static void Replace(JsonNode part, JsonNode converted)
    {
        if (part.Parent is JsonArray items)
        {
            items[part.GetElementIndex()] = converted;
        }
        else if (part.Parent is JsonObject members)
        {
            members[part.GetPropertyName()] = converted;
        }
    }

    /// <summary>
    /// A format without upgrades still has its recorded defaults. An answer from before such a declaration has the
    /// formats of the rows inside it.
    /// </summary>
    private RowFormat[] FormatsFor(AnswerNote? note) => Array.FindAll(
        schema.Formats, each => each.Version > 0 || note is null || note.Names(each) || !IsOfAnswers(each));

    /// <summary>The upgrade of an object also converts what is inside, so only the outermost parts count.</summary>
    /// <remarks>Among the formats of a type, the kept one comes first. Another would repeat its upgrades.</remarks>
    private List<(RowFormat Format, JsonPlace Place)> PartsOf(byte[] answer, RowFormat[] formats, AnswerNote? note)
    {
        if (formats.Length == 0 || (JsonPlace.IsExact(type) && !Array.Exists(formats, IsOfAnswers)))
        {
            return [];
        }
        var types = json; // A lambda cannot capture a parameter of a struct.
        var places = JsonPlace.AllOf(json.Stored.Parse(answer), json.ContractOf(type), static _ => true);
        List<(RowFormat Format, JsonPlace Place)> parts = [];
        foreach (var place in Enumerable.Reverse(places))
        {
            var format = formats.Where(each => each.Type == place.Declared.Type
                    && (IsOfAnswers(each) || types.PlainTypeOf(each.Type).Values[0].Type == ValueShape.Object))
                .OrderBy(each => note?.Names(each) != true)
                .ThenBy(static each => each.Table != RowKey.Answers).ThenBy(static each => each.Version == 0)
                .FirstOrDefault();
            if (format is not null && !(parts is [.., var outer] && IsInside(place.Node, outer.Place.Node)))
            {
                parts.Add((format, place));
            }
        }
        return parts;
    }
}
