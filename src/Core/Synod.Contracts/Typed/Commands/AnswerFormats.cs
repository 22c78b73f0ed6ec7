using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Converts kept answers between versions. A part of an answer has the upgrades that are declared for its type: by
/// <see cref="AnswerUpgrades"/>, or else by a table or cell of objects.
/// </summary>
internal readonly struct AnswerFormats(StateSchema schema, StateJson json, Type type)
{
    /// <summary>The answer as all members can read it.</summary>
    /// <param name="own">Its JSON.</param>
    /// <param name="rows">Know the versions that the members have.</param>
    /// <param name="versions">Gets the versions in the result.</param>
    /// <exception cref="StateFormatException">The answer does not survive a downgrade.</exception>
    public byte[] Downgrade(byte[] own, Rows rows, List<(string Format, uint Version)> versions) =>
        Convert(own, [], (format, part) =>
        {
            var version = format.WrittenVersionIn(rows);
            if (version > 0 && !versions.Contains((format.Name, version)))
            {
                versions.Add((format.Name, version));
            }
            var older = version == format.Version ? null : format.Downgrade(part.DeepClone(), version);
            return older is null || JsonNode.DeepEquals(format.Upgrade(older.DeepClone(), version), part)
                ? older
                : throw RowFormat.NeedsNewVersion($"The answer {format.Type.Name}");
        });

    /// <summary>The answer in the own formats; the same array if it has them.</summary>
    /// <exception cref="StateFormatException">It has a newer format.</exception>
    public byte[] Upgrade(byte[] stored, List<(string Format, uint Version)> versions, string what)
    {
        var formats = schema.Formats;
        if (versions.Exists(kept => !formats.Any(own => own.Name == kept.Format && own.Version >= kept.Version)))
        {
            throw new StateFormatException(
                $"A newer version of the application has carried out the command, and has written {what}.");
        }
        return Convert(stored, versions, (format, part) =>
            versions.Find(kept => kept.Format == format.Name).Version is var from && from < format.Version
                ? format.Upgrade(part.DeepClone(), from)
                : null);
    }

    /// <summary>The upgrade of an object also converts what is inside, so only the outermost parts count.</summary>
    /// <remarks>Among the formats of a type, the kept one comes first. Another would repeat its upgrades.</remarks>
    private byte[] Convert(
        byte[] answer, List<(string Format, uint Version)> kept, Func<RowFormat, JsonNode, JsonNode?> convert)
    {
        var (formats, types) = (schema.Formats, json);
        if (!Array.Exists(formats, static format => format.Version > 0))
        {
            return answer;
        }
        var (root, isChanged) = (json.Stored.Parse(answer), false);
        List<JsonNode> done = [];
        foreach (var place in Enumerable.Reverse(JsonPlace.AllOf(root, json.ContractOf(type), static _ => true)))
        {
            var format = formats.Where(each => each.Version > 0 && each.Type == place.Declared.Type
                    && (each.Table == RowKey.Answers || types.Shapes.Of(each.Type)[0].Type == ValueShape.Object))
                .OrderBy(each => !kept.Exists(version => version.Format == each.Name))
                .ThenBy(static each => each.Table != RowKey.Answers).FirstOrDefault();
            if (format is null || (done is [.., var outer] && IsInside(place.Node, outer)))
            {
                continue;
            }
            done.Add(place.Node);
            if (convert(format, place.Node) is { } converted)
            {
                isChanged = true;
                root = place.Node == root ? converted : root;
                Replace(place.Node, converted);
            }
        }
        return isChanged ? StoredJson.BytesOf(root) : answer;
    }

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
}
