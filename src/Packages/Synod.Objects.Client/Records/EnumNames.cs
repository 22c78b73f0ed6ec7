using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Primitives.Json;

namespace Synod.Objects.Client.Records;

/// <summary>
/// The names of the enum values in one record, such as <c>1=Paid</c>. JSON has only their numbers, to which a changed
/// enum would give another meaning.
/// </summary>
/// <remarks>
/// The names follow the JSON as white space, two bits in each character. So a record stays plain JSON, and a program
/// that knows no names drops them when it changes the values.
/// </remarks>
internal sealed class EnumNames
{
    private const char Separator = ';';
    private const int DigitsPerByte = 4;

    private readonly SortedSet<string> _entries = new(StringComparer.Ordinal);

    /// <summary>The values that are noted or checked. A record often has the same one many times.</summary>
    private readonly HashSet<(EnumMembers, Int128)> _seen = [];

    /// <summary>The names that were read, by number. Several enums of a record can have the same number.</summary>
    private ILookup<string, string[]>? _stored;

    /// <summary>False if the record can have enum values without an entry. Such a record gets no names.</summary>
    private bool _isComplete = true;

    public static ReadOnlySpan<byte> Digits => " \t\r\n"u8;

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
        _stored = !_isComplete ? null : _entries.Select(static entry => entry.Split('=')).ToLookup(
            static entry => entry[0],
            static entry => entry[^1].Split(EnumMembers.Separator, StringSplitOptions.RemoveEmptyEntries));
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

    /// <summary>A number without a name gets an entry too, so that those of other enums do not count for it.</summary>
    private void Add(EnumMembers members, Int128 value)
    {
        foreach (var number in members.PartsOf(value))
        {
            var names = string.Join(EnumMembers.Separator, members.Names.GetValueOrDefault(number, []));
            _entries.Add(string.Create(CultureInfo.InvariantCulture, $"{number}={names}"));
        }
    }

    private void Check(Type type, EnumMembers members, Int128 value)
    {
        foreach (var number in members.PartsOf(value))
        {
            var stored = _stored?[number.ToString(CultureInfo.InvariantCulture)] ?? [];
            // An older program keeps a member that it does not know as a number.
            if (stored.Any() && !stored.Any(names => names.Length == 0 || members.Agrees(number, names)
                || !(members.Names.ContainsKey(number) || names.Any(name => Enum.IsDefined(type, name)))))
            {
                throw new JsonException(
                    $"{number} is stored for {string.Join(" or ", stored.Select(static names => names[0]))}, but is "
                    + $"{members.Names.GetValueOrDefault(number)?[0] ?? "no member"} in {type.Name}. Keep the numbers "
                    + "of its members, and add new ones at the end. To rename one, keep the old name as a second one.");
            }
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
        private readonly EnumMembers _members = EnumMembers.Of(typeof(T));

        private readonly JsonConverter<T> _usual =
            (JsonConverter<T>)JsonSerializerOptions.Default.GetConverter(typeof(T));

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var value = _usual.Read(ref reader, typeToConvert, options);
            var (names, number) = (ReferenceList.Current.Enums, EnumMembers.NumberOf(value));
            if (names._seen.Add((_members, number)))
            {
                names.Check(typeof(T), _members, number);
            }
            return value;
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            var (names, number) = (ReferenceList.Current.Enums, EnumMembers.NumberOf(value));
            if (names._seen.Add((_members, number)))
            {
                names.Add(_members, number);
            }
            _usual.Write(writer, value, options);
        }

        public override T ReadAsPropertyName(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            _usual.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            _usual.WriteAsPropertyName(writer, value, options);
    }
}
