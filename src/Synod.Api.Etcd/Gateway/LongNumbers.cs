using System.Buffers;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// Puts quotes around JSON numbers in 64-bit fields. The protobuf parser reads a bare number as a double, which has
/// only 53 bits. It reads a quoted number exactly, with the same rules for range, fraction and exponent.
/// </summary>
internal ref struct LongNumbers
{
    private readonly ReadOnlySequence<byte> _json;
    private Utf8JsonReader _reader;
    private StringBuilder? _text;
    private long _copied;

    private LongNumbers(in ReadOnlySequence<byte> json, int depthMax)
    {
        _json = json;
        _reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = depthMax });
    }

    /// <summary>Returns the text of a JSON value with all its 64-bit numbers in quotes.</summary>
    /// <param name="json">One complete and valid JSON value.</param>
    /// <param name="descriptor">The type of the message that the value encodes.</param>
    /// <param name="depthMax">A nesting limit that the value does not exceed.</param>
    /// <exception cref="JsonException">The name of a field is not valid Unicode.</exception>
    public static string Quote(in ReadOnlySequence<byte> json, MessageDescriptor descriptor, int depthMax)
    {
        var numbers = new LongNumbers(json, depthMax);
        numbers._reader.Read();
        numbers.Visit(descriptor, isLong: false);
        var rest = Encoding.UTF8.GetString(json.Slice(numbers._copied));
        return numbers._text is { } text ? text.Append(rest).ToString() : rest;
    }

    /// <summary>Visits the current value of the reader: a message, a scalar, or an array of either.</summary>
    private void Visit(MessageDescriptor? message, bool isLong)
    {
        switch (_reader.TokenType)
        {
            case JsonTokenType.StartObject:
                while (_reader.Read() && _reader.TokenType == JsonTokenType.PropertyName)
                {
                    var field = FieldOf(message);
                    _reader.Read();
                    Visit(field?.FieldType == FieldType.Message ? field.MessageType : null, IsLong(field));
                }
                break;
            case JsonTokenType.StartArray:
                while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
                {
                    Visit(message, isLong);
                }
                break;
            case JsonTokenType.Number when isLong:
                CopyNumber();
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// Finds a field by its .proto name or its JSON name, like the protobuf parser; null if it is unknown.
    /// </summary>
    private readonly FieldDescriptor? FieldOf(MessageDescriptor? message)
    {
        foreach (var field in message?.Fields.InDeclarationOrder() ?? [])
        {
            if (NameIs(field.JsonName) || NameIs(field.Name))
            {
                return field;
            }
        }
        return null;
    }

    private readonly bool NameIs(string name)
    {
        try
        {
            return _reader.ValueTextEquals(name);
        }
        catch (InvalidOperationException e)
        {
            // The reader notices half of a surrogate pair, such as \ud800, only when it decodes the name.
            throw new JsonException(e.Message, e);
        }
    }

    private static bool IsLong(FieldDescriptor? field) => field?.FieldType is
        FieldType.Int64 or FieldType.UInt64 or FieldType.SInt64 or FieldType.Fixed64 or FieldType.SFixed64;

    private void CopyNumber()
    {
        _text ??= new StringBuilder();
        var start = _reader.TokenStartIndex;
        _text.Append(Encoding.UTF8.GetString(_json.Slice(_copied, start - _copied)));
        _copied = _reader.BytesConsumed;
        _text.Append('"').Append(Encoding.UTF8.GetString(_json.Slice(start, _copied - start))).Append('"');
    }
}
