using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Synod.Contracts.Typed;

/// <summary>
/// Gives equal values the same JSON: 10.5 and 10.50, one moment in two time zones, and dictionaries and sets in any
/// order. Digests of the result are stored, so its rules must not change.
/// </summary>
internal static class CanonicalJson
{
    /// <param name="json">A value.</param>
    /// <param name="layout">That of its type; null if only the JSON is known.</param>
    public static byte[] Of(byte[] json, Layout? layout)
    {
        var reader = RowText.ReaderOf(json);
        var into = new StringBuilder(json.Length);
        Add(ref reader, layout, into);
        return Encoding.UTF8.GetBytes(into.ToString());
    }

    private static void Add(ref Utf8JsonReader reader, Layout? place, StringBuilder into)
    {
        var layout = place?.Content;
        if (reader.TokenType == JsonTokenType.StartObject && layout is { IsObject: true })
        {
            AddProperties(ref reader, layout, into);
        }
        else if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            AddItems(ref reader, layout, into);
        }
        else
        {
            AddScalar(ref reader, layout?.Shape.Kind, into);
        }
    }

    private static void AddProperties(ref Utf8JsonReader reader, Layout declared, StringBuilder into)
    {
        var layout = declared;
        into.Append('{');
        for (var isFirst = true; reader.Read() && reader.TokenType != JsonTokenType.EndObject; isFirst = false)
        {
            var name = reader.GetString();
            AddScalar(ref reader, null, isFirst ? into : into.Append(','));
            reader.Read();
            if (name == declared.Discriminator)
            {
                var subtype = reader.TokenType == JsonTokenType.String ? reader.GetString()! : RawOf(ref reader);
                layout = declared.SubtypeNamed(subtype) ?? declared;
            }
            Add(ref reader, layout.PropertyNamed(name!), into.Append(':'));
        }
        into.Append('}');
    }

    private static void AddItems(ref Utf8JsonReader reader, Layout? layout, StringBuilder into)
    {
        var isList = reader.TokenType == JsonTokenType.StartArray;
        List<string> items = [];
        var item = new StringBuilder();
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            if (!isList)
            {
                AddScalar(ref reader, layout?.Shape.KindOfKeys, item);
                item.Append(':');
                reader.Read();
            }
            Add(ref reader, layout?.Item, item);
            items.Add(item.ToString());
            item.Clear();
        }
        // An array of sets has the detail of its items.
        if (!isList || (layout?.Shape.Detail is TypeShapes.Set or TypeShapes.SortedSet
            && layout.Item?.Shape.Detail != layout.Shape.Detail))
        {
            items.Sort(StringComparer.Ordinal);
        }
        into.Append(isList ? '[' : '{').AppendJoin(',', items).Append(isList ? ']' : '}');
    }

    private static void AddScalar(ref Utf8JsonReader reader, string? kind, StringBuilder into)
    {
        if (reader.TokenType is not (JsonTokenType.String or JsonTokenType.PropertyName))
        {
            into.Append(reader.TokenType == JsonTokenType.Number ? NumberOf(RawOf(ref reader)) : RawOf(ref reader));
            return;
        }
        var text = kind switch
        {
            nameof(Decimal) or nameof(Double) or nameof(Single) or nameof(Half) => NumberOf(RawOf(ref reader)),
            nameof(DateTimeOffset) => DateTimeOffset.Parse(reader.GetString()!, CultureInfo.InvariantCulture)
                .UtcDateTime.ToString("O", CultureInfo.InvariantCulture),
            _ => RawOf(ref reader),
        };
        into.Append('"').Append(text).Append('"');
    }

    private static string RawOf(ref Utf8JsonReader reader) => Encoding.UTF8.GetString(reader.ValueSpan);

    /// <summary>The writers of .NET use an exponent only for floating-point numbers, each in one spelling.</summary>
    private static string NumberOf(string text)
    {
        var hasFraction = text.Contains('.', StringComparison.Ordinal) && !text.AsSpan().ContainsAny('e', 'E');
        var shortest = hasFraction ? text.TrimEnd('0').TrimEnd('.') : text;
        return shortest == "-0" ? "0" : shortest;
    }
}
