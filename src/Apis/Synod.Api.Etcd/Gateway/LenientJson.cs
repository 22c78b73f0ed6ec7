using System.Buffers;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Synod.Api.Etcd.Gateway;

/// <summary>Rewrites the JSON that etcd accepts, and that the protobuf parser would refuse or misread.</summary>
/// <remarks>
/// Numbers in 64-bit fields get quotes, because the parser reads a bare number as a double, which has only 53 bits.
/// Bytes can be base64 for URLs, lack their padding, or be an array of numbers. A null is no choice in a oneof.
/// </remarks>
internal ref struct LenientJson
{
    private readonly ReadOnlySequence<byte> _json;
    private Utf8JsonReader _reader;
    private StringBuilder? _text;
    private long _copied;

    private LenientJson(in ReadOnlySequence<byte> json, int depthMax)
    {
        _json = json;
        _reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = depthMax });
    }

    /// <summary>Returns the text of a JSON value as the protobuf parser needs it.</summary>
    /// <param name="json">One complete and valid JSON value.</param>
    /// <param name="descriptor">The type of the message that the value encodes.</param>
    /// <param name="depthMax">A nesting limit that the value does not exceed.</param>
    /// <exception cref="JsonException">A name is not valid Unicode, or bytes are malformed.</exception>
    public static string Rewrite(in ReadOnlySequence<byte> json, MessageDescriptor descriptor, int depthMax)
    {
        var lenient = new LenientJson(json, depthMax);
        lenient._reader.Read();
        try
        {
            lenient.Visit(descriptor, null);
        }
        catch (InvalidOperationException e)
        {
            // The reader notices half of a surrogate pair, such as \ud800, only when it decodes the text.
            throw new JsonException(e.Message, e);
        }
        var rest = Encoding.UTF8.GetString(json.Slice(lenient._copied));
        return lenient._text is { } text ? text.Append(rest).ToString() : rest;
    }

    /// <summary>Visits the current value of the reader: a message, a scalar, or an array of either.</summary>
    private void Visit(MessageDescriptor? message, FieldDescriptor? field)
    {
        var start = _reader.TokenStartIndex;
        switch (_reader.TokenType)
        {
            case JsonTokenType.StartObject:
                while (_reader.Read() && _reader.TokenType == JsonTokenType.PropertyName)
                {
                    VisitField(FieldOf(message));
                }
                break;
            case JsonTokenType.StartArray when field is { FieldType: FieldType.Bytes, IsRepeated: false }:
                Replace(start, Convert.ToBase64String(ReadByteArray()));
                break;
            case JsonTokenType.StartArray:
                while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
                {
                    Visit(message, field);
                }
                break;
            case JsonTokenType.Number when IsLong(field):
                Replace(start, Encoding.UTF8.GetString(_json.Slice(start, _reader.BytesConsumed - start)));
                break;
            case JsonTokenType.String when field?.FieldType == FieldType.Bytes && OtherBase64() is { } standard:
                Replace(start, standard);
                break;
        }
    }

    private void VisitField(FieldDescriptor? field)
    {
        var start = _reader.TokenStartIndex;
        _reader.Read();
        if (_reader.TokenType == JsonTokenType.Null && field?.ContainingOneof is not null)
        {
            Replace(start, ""); // The parser ignores a field with this name.
            _text!.Append(":null");
            return;
        }
        Visit(field?.FieldType == FieldType.Message ? field.MessageType : null, field);
    }

    private byte[] ReadByteArray()
    {
        List<byte> bytes = [];
        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
        {
            bytes.Add(_reader.TokenType == JsonTokenType.Number && _reader.TryGetByte(out var value)
                ? value
                : throw new JsonException("bytes must be base64, or an array of numbers from 0 to 255"));
        }
        return [.. bytes];
    }

    /// <summary>The current string as standard base64; null if it is that already, or if it is no base64.</summary>
    private readonly string? OtherBase64()
    {
        var quoted = _json.Slice(_reader.TokenStartIndex, _reader.BytesConsumed - _reader.TokenStartIndex);
        var isStandard = (quoted.Length - "\"\"".Length) % 4 == 0;
        foreach (var part in quoted)
        {
            isStandard &= !part.Span.ContainsAny("-_\\"u8);
        }
        if (isStandard)
        {
            return null;
        }
        var text = _reader.GetString()!.Replace('-', '+').Replace('_', '/');
        text = text.EndsWith('=') ? text : text.PadRight((text.Length + 3) / 4 * 4, '=');
        return text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '+' or '/' or '=') ? text : null;
    }

    /// <summary>
    /// Finds a field by its .proto name or its JSON name, like the protobuf parser; null if it is unknown.
    /// </summary>
    private readonly FieldDescriptor? FieldOf(MessageDescriptor? message)
    {
        foreach (var field in message?.Fields.InDeclarationOrder() ?? [])
        {
            if (_reader.ValueTextEquals(field.JsonName) || _reader.ValueTextEquals(field.Name))
            {
                return field;
            }
        }
        return null;
    }

    private static bool IsLong(FieldDescriptor? field) => field?.FieldType is
        FieldType.Int64 or FieldType.UInt64 or FieldType.SInt64 or FieldType.Fixed64 or FieldType.SFixed64;

    /// <summary>Replaces the JSON from a position to the reader by a string that needs no escapes.</summary>
    private void Replace(long start, string text)
    {
        _text ??= new StringBuilder();
        _text.Append(Encoding.UTF8.GetString(_json.Slice(_copied, start - _copied)));
        _copied = _reader.BytesConsumed;
        _text.Append('"').Append(text).Append('"');
    }
}
