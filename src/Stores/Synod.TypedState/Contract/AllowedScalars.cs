using System.Globalization;
using System.Text.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>The tokens with which the value of a place can begin, and the members of its enum.</summary>
internal sealed class AllowedScalars(ValueShape shape)
{
    private readonly string _kind = shape.Kind;
    private readonly (Int128 Min, Int128 Max)? _range = RangeOf(shape.Kind);

    private readonly Int128[] _numbers = Array.ConvertAll(
        shape.Members ?? [], static member => Int128.Parse(member.Split('=')[0], CultureInfo.InvariantCulture));

    /// <summary>Null unless the kind is an integer.</summary>
    public static (Int128 Min, Int128 Max)? RangeOf(string kind) => kind switch
    {
        nameof(SByte) => (sbyte.MinValue, sbyte.MaxValue),
        nameof(Byte) => (0, byte.MaxValue),
        nameof(Int16) => (short.MinValue, short.MaxValue),
        nameof(UInt16) => (0, ushort.MaxValue),
        nameof(Int32) => (int.MinValue, int.MaxValue),
        nameof(UInt32) => (0, uint.MaxValue),
        nameof(Int64) => (long.MinValue, long.MaxValue),
        nameof(UInt64) => (0, ulong.MaxValue),
        _ => null,
    };

    /// <summary>The serializer checks the kinds that are missing here.</summary>
    public bool Has(ref Utf8JsonReader reader)
    {
        var token = reader.TokenType;
        if (_range is var (min, max))
        {
            return IntegerIn(reader.ValueSpan) is { } number && number >= min && number <= max;
        }
        return _kind switch
        {
            nameof(String) => token == JsonTokenType.String,
            nameof(Boolean) => token is JsonTokenType.True or JsonTokenType.False,
            ValueShape.Object or ValueShape.Subtype or ValueShape.Map => token == JsonTokenType.StartObject,
            ValueShape.List => token == JsonTokenType.StartArray,
            ValueShape.TextEnum when token == JsonTokenType.String => HasText(ref reader),
            ValueShape.NumberEnum or ValueShape.TextEnum => token == JsonTokenType.Number && HasNumber(ref reader),
            nameof(Decimal) or nameof(Double) or nameof(Single) =>
                token is JsonTokenType.Number or JsonTokenType.String,
            // The meaning of a time without an offset would depend on the machine.
            nameof(DateTimeOffset) => token == JsonTokenType.String && reader.TryGetDateTime(out var time)
                && time.Kind != DateTimeKind.Unspecified,
            _ => true,
        };
    }

    /// <summary>Whether a text, or the key of a dictionary, names members of the enum. True without an enum.</summary>
    public bool HasText(ref Utf8JsonReader reader)
    {
        if (shape.Texts is not { } texts)
        {
            return true;
        }
        var text = reader.GetString()!;
        return shape.IsFlags ? text == "0" || text.Split(", ").All(texts.Contains) : texts.Contains(text);
    }

    private static Int128? IntegerIn(ReadOnlySpan<byte> json) =>
        Int128.TryParse(json, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private bool HasNumber(ref Utf8JsonReader reader) => IntegerIn(reader.ValueSpan) is { } number
        && (shape.IsFlags
            ? (number & ~_numbers.Aggregate(Int128.Zero, static (all, flag) => all | flag)) == 0
            : _numbers.AsSpan().Contains(number));
}
