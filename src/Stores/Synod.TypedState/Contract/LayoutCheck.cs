using System.Text;
using System.Text.Json;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

internal enum MismatchKind
{
    Absent,
    Unknown,
    Value,
}

/// <summary>The first place at which a value does not fit a <see cref="Layout"/>.</summary>
/// <param name="Kind">What is wrong there.</param>
/// <param name="Place">The property, or the object that has an unknown one.</param>
/// <param name="Text">The unknown name, or the wrong value.</param>
internal sealed record Mismatch(MismatchKind Kind, ValueShape Place, string Text = "")
{
    public string ShownPath => RowPath.Shown(Kind == MismatchKind.Unknown ? $"{Place.Path}.{Text}" : Place.Path);

    public override string ToString() => Kind switch
    {
        MismatchKind.Absent => $"{ShownPath} is absent and has no default",
        MismatchKind.Unknown => $"the type has no property {ShownPath}",
        _ => $"{ShownPath} cannot be {Text}",
    };
}

/// <summary>Compares JSON with a <see cref="Layout"/>. Each read and write does that, so it allocates little.</summary>
internal ref struct LayoutCheck(ReadOnlySpan<byte> json, bool allowsUnknown)
{
    private const int ShownLengthMax = 64;

    private Utf8JsonReader _reader = RowText.ReaderOf(json);

    private readonly string TokenText => _reader.TokenType switch
    {
        JsonTokenType.StartObject => "an object",
        JsonTokenType.StartArray => "a list",
        JsonTokenType.String or JsonTokenType.PropertyName => RowText.Shown(Shortened(_reader.GetString()!)),
        _ => RawText,
    };

    private readonly string RawText =>
        Encoding.UTF8.GetString(_reader.ValueSpan[..Math.Min(_reader.ValueSpan.Length, ShownLengthMax)]);

    /// <summary>Reads from the first token of a value to its last one.</summary>
    public Mismatch? Check(Layout place)
    {
        var layout = place.Content;
        if (_reader.TokenType == JsonTokenType.Null ? place.Shape.IsNeverNull : !layout.Scalars.Has(ref _reader))
        {
            return new(MismatchKind.Value, place.Shape, TokenText);
        }
        if (_reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            if (layout.IsObject)
            {
                return CheckObject(layout);
            }
            if (layout.Item is not null)
            {
                return CheckItems(layout);
            }
            _reader.Skip();
        }
        return null;
    }

    private static string Shortened(string text) => string.Concat(text.EnumerateRunes().Take(ShownLengthMax));

    private Mismatch? CheckItems(Layout collection)
    {
        while (_reader.Read() && _reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            if (_reader.TokenType == JsonTokenType.PropertyName)
            {
                if (!collection.Scalars.HasText(ref _reader))
                {
                    return new(MismatchKind.Value, collection.Shape, $"a dictionary with the key {TokenText}");
                }
                _reader.Read();
            }
            if (Check(collection.Item!) is { } mismatch)
            {
                return mismatch;
            }
        }
        return null;
    }

    private Mismatch? CheckObject(Layout declared)
    {
        _reader.Read();
        if (declared.Discriminator is not { } discriminator || _reader.TokenType != JsonTokenType.PropertyName
            || !_reader.ValueTextEquals(discriminator))
        {
            return declared.Shape.IsAbstract
                ? new(MismatchKind.Value, declared.Shape, $"an object without {declared.Discriminator} at its start")
                : CheckProperties(declared);
        }
        _reader.Read();
        var name = _reader.TokenType == JsonTokenType.String ? _reader.GetString()! : RawText;
        if (declared.SubtypeNamed(name) is not { } subtype)
        {
            return new(MismatchKind.Value, declared.Shape, $"of the subtype {TokenText}");
        }
        _reader.Read();
        return CheckProperties(subtype);
    }

    private Mismatch? CheckProperties(Layout layout)
    {
        var properties = layout.Properties;
        Span<bool> isPresent = stackalloc bool[properties.Length];
        isPresent.Clear();
        for (var index = -1; _reader.TokenType == JsonTokenType.PropertyName; _reader.Read())
        {
            index = IndexIn(properties, expected: index + 1);
            if (index < 0 && !(allowsUnknown && layout.Shape.IsOpen))
            {
                return new(MismatchKind.Unknown, layout.Shape, _reader.GetString()!);
            }
            _reader.Read();
            if (index < 0)
            {
                _reader.Skip();
                continue;
            }
            isPresent[index] = true;
            if (Check(properties[index]) is { } mismatch)
            {
                return mismatch;
            }
        }
        return isPresent.IndexOf(false) is >= 0 and var absent
            ? new(MismatchKind.Absent, properties[absent].Shape)
            : null;
    }

    private readonly int IndexIn(Layout[] properties, int expected)
    {
        for (var step = 0; step < properties.Length; step++)
        {
            var index = (expected + step) % properties.Length;
            if (_reader.ValueTextEquals(properties[index].Utf8Name))
            {
                return index;
            }
        }
        return -1;
    }
}
