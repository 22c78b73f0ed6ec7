using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Synod.Objects.Client.Records;

/// <summary>
/// The names of the enum values in one record, such as <c>1=Paid</c>. JSON has only their numbers, to which a changed
/// enum would give another meaning.
/// </summary>
/// <remarks>
/// The names follow the JSON as white space, two bits in each character. A record has no other place that programs with
/// the release 0.2.0 both ignore, and drop when they change the values.
/// </remarks>
internal sealed class EnumNames
{
    private const char Separator = ';';
    private const int DigitsPerByte = 4;

    private readonly SortedSet<string> _entries = new(StringComparer.Ordinal);

    /// <summary>False if the record can have enum values without an entry. Such a record gets no names.</summary>
    private bool _isComplete = true;

    private static ReadOnlySpan<byte> Digits => " \t\r\n"u8;

    /// <summary>Takes the names from the end of a stored text.</summary>
    public void Read(ReadOnlySpan<byte> json)
    {
        var digits = json[(json.LastIndexOfAnyExcept(Digits) + 1)..];
        var text = new byte[digits.Length / DigitsPerByte];
        for (var i = 0; i < text.Length * DigitsPerByte; i++)
        {
            text[i / DigitsPerByte] |= (byte)(Digits.IndexOf(digits[i]) << (2 * (i % DigitsPerByte)));
        }
        _entries.UnionWith(Encoding.UTF8.GetString(text).Split(Separator, StringSplitOptions.RemoveEmptyEntries));
        _isComplete = _entries.Count > 0;
    }

    /// <summary>Returns the text with the names at its end.</summary>
    /// <param name="json">The text.</param>
    /// <param name="kept">The names of the records from which it has properties that their classes lack.</param>
    public byte[] AppendTo(byte[] json, IEnumerable<EnumNames> kept)
    {
        foreach (var other in kept.Where(other => other != this))
        {
            _entries.UnionWith(other._entries);
            _isComplete &= other._isComplete;
        }
        if (!_isComplete || _entries.Count == 0)
        {
            return json;
        }
        var text = Encoding.UTF8.GetBytes(string.Join(Separator, _entries));
        var start = json.Length;
        Array.Resize(ref json, start + (text.Length * DigitsPerByte));
        for (var i = 0; start + i < json.Length; i++)
        {
            json[start + i] = Digits[(text[i / DigitsPerByte] >> (2 * (i % DigitsPerByte))) & 3];
        }
        return json;
    }

    private static string EntryOf<T>(T value)
        where T : struct, Enum => $"{value:D}={value}";

    private void Check<T>(T value)
        where T : struct, Enum
    {
        if (_entries.Count == 0 || _entries.Contains(EntryOf(value)))
        {
            return;
        }
        var number = $"{value:D}";
        List<string> names = [.. _entries.Select(static entry => entry.Split('='))
            .Where(entry => entry[0] == number).Select(static entry => entry[^1])];
        List<T> meanings = [.. names.Where(static name => Enum.TryParse<T>(name, out _)).Select(Enum.Parse<T>)];
        // An older program keeps a member that it does not know as a number.
        var isUnknown = meanings.Count == 0 && value.ToString() == number;
        if (names.Count > 0 && !meanings.Contains(value) && !isUnknown)
        {
            throw new JsonException(
                $"{number} is stored for {string.Join(" or ", names)}, but is {value} in {typeof(T).Name}. Keep the "
                + "numbers of its members, and add new ones at the end. To rename one, keep the old name as a second "
                + "one.");
        }
    }

    /// <summary>Converts enums as usual, and notes or checks their names.</summary>
    internal sealed class Converters : JsonConverterFactory
    {
        /// <inheritdoc/>
        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsEnum && !typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false);

        /// <inheritdoc/>
        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter)Activator.CreateInstance(typeof(Converter<>).MakeGenericType(typeToConvert))!;
    }

    private sealed class Converter<T> : JsonConverter<T>
        where T : struct, Enum
    {
        private readonly JsonConverter<T> _usual =
            (JsonConverter<T>)JsonSerializerOptions.Default.GetConverter(typeof(T));

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var value = _usual.Read(ref reader, typeToConvert, options);
            ReferenceList.Current.Enums.Check(value);
            return value;
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            ReferenceList.Current.Enums._entries.Add(EntryOf(value));
            _usual.Write(writer, value, options);
        }

        public override T ReadAsPropertyName(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            _usual.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            _usual.WriteAsPropertyName(writer, value, options);
    }
}
