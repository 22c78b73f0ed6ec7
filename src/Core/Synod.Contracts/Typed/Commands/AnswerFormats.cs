using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Converts kept answers between versions. A part of an answer has the upgrades that are declared for its type: by
/// <see cref="AnswerUpgrades"/>, or else by a table or cell of objects.
/// </summary>
internal readonly struct AnswerFormats(StateSchema schema, StateJson json, Type type)
{
    /// <exception cref="StateFormatException">The answer has a format that this version lacks.</exception>
    public void RefuseNewer(List<(string Format, uint Version)> versions, string what)
    {
        var formats = schema.Formats;
        if (versions.Exists(
            kept => kept.Version > (Array.Find(formats, own => own.Name == kept.Format)?.Version ?? 0)))
        {
            throw new StateFormatException(
                $"A newer version of the application has carried out the command, and has written {what}.");
        }
    }

    /// <summary>The upgrade of an object also converts what is inside, so only the outermost parts count.</summary>
    /// <remarks>Among the formats of a type, the kept one comes first. Another would repeat its upgrades.</remarks>
    public byte[] Convert(
        byte[] answer, List<(string Format, uint Version)> kept, Func<RowFormat, JsonNode, JsonNode?> convert)
    {
        var types = json;
        // With the contract, a table without upgrades still has its recorded defaults.
        var formats = Array.FindAll(
            schema.Formats, each => each.Version > 0 || (types.HasContract && Applies(each, kept)));
        if (formats.Length == 0)
        {
            return answer;
        }
        var (root, isChanged) = (json.Stored.Parse(answer), false);
        List<JsonNode> done = [];
        foreach (var place in Enumerable.Reverse(JsonPlace.AllOf(root, json.ContractOf(type), static _ => true)))
        {
            var format = formats.Where(each => each.Type == place.Declared.Type
                    && (each.Table == RowKey.Answers || types.Shapes.Of(each.Type)[0].Type == ValueShape.Object))
                .OrderBy(each => !kept.Exists(version => version.Format == each.Name))
                .ThenBy(static each => each.Table != RowKey.Answers).ThenBy(static each => each.Version == 0)
                .FirstOrDefault();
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
        return isChanged ? RowText.BytesOf(root) : answer;
    }

    /// <summary>An answer from before its declaration has the formats of the rows inside it.</summary>
    private static bool Applies(RowFormat format, List<(string Format, uint Version)> kept) =>
        format.Table != RowKey.Answers || kept.Count == 0 || kept.Exists(version => version.Format == format.Name);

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
