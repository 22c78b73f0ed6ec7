using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Primitives.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Exports;

/// <summary>Rewrites what other tools spell otherwise than the serializer, if it has only one meaning.</summary>
internal static class Spelling
{
    private const int DateLength = 10;

    /// <returns>The value itself, or its replacement if it is a single text.</returns>
    [return: NotNullIfNotNull(nameof(value))]
    public static JsonNode? Normalize(JsonNode? value, JsonTypeInfo contract)
    {
        foreach (var place in JsonPlace.AllOf(value, contract))
        {
            if (place.Node is JsonObject members)
            {
                MoveToFront(members, place.Declared.PolymorphismOptions?.TypeDiscriminatorPropertyName);
            }
            else if (place.Node.GetValueKind() == JsonValueKind.String && Respelled(place) is { } other)
            {
                switch (place.Node.Parent)
                {
                    case JsonObject owner:
                        owner[place.Node.GetPropertyName()] = other;
                        break;
                    case JsonArray items:
                        items[place.Node.GetElementIndex()] = other;
                        break;
                    default:
                        return other;
                }
            }
        }
        return value;
    }

    /// <summary>Only the first property can name a subtype, but tools sort properties.</summary>
    public static void MoveToFront(JsonObject members, string? discriminator)
    {
        if (discriminator is not null && members.IndexOf(discriminator) is > 0 and var index)
        {
            var name = members[index];
            members.RemoveAt(index);
            members.Insert(0, discriminator, name);
        }
    }

    /// <summary>The same for all objects of a value whose type is not known.</summary>
    public static void MoveToFront(JsonNode? value, string[] discriminators)
    {
        if (value is JsonObject members && !discriminators.Contains(members.FirstOrDefault().Key))
        {
            MoveToFront(members, Array.Find(discriminators, members.ContainsKey));
        }
        foreach (var part in value is null ? [] : RowPath.Find(value, RowPath.Root + RowPath.Items))
        {
            MoveToFront(part, discriminators);
        }
    }

    private static JsonNode? Respelled(JsonPlace place)
    {
        var type = place.Contract.Type;
        var text = place.Node.ToString();
        if (type == typeof(DateTime) || type == typeof(DateTimeOffset))
        {
            return text.Length > DateLength ? JsonValue.Create(RespelledTime(text)) : null;
        }
        if (!type.IsEnum || HasOwnConverter(place))
        {
            return null;
        }
        // Enum.Parse alone would also take a number, and would combine members that are no flags.
        var names = EnumMembers.Of(type).IsFlags ? text.Split(',', StringSplitOptions.TrimEntries) : [text];
        return names.All(Enum.GetNames(type).Contains)
            && JsonSerializer.SerializeToNode(Enum.Parse(type, text), place.Contract) is { } written
            && written.GetValueKind() == JsonValueKind.Number
                ? written
                : null;
    }

    /// <summary>Databases write a space for the T, and strftime writes an offset without a colon.</summary>
    private static string RespelledTime(string text)
    {
        var time = text[DateLength..] is [' ', .. var clock] ? $"T{clock}" : text[DateLength..];
        return text[..DateLength] + (time is [.., '+' or '-', _, _, _, _] ? time.Insert(time.Length - 2, ":") : time);
    }

    private static bool HasOwnConverter(JsonPlace place) => place.Outer is { Node: JsonObject } owner
        && owner.Contract.Properties.Any(
            each => each.CustomConverter is not null && owner.StoredNameOf(each) == place.Node.GetPropertyName());
}
