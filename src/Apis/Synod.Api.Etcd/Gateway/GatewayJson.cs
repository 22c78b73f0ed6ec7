using System.Buffers;
using System.IO.Pipelines;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.WebUtilities;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// Converts between protobuf and JSON like etcd's gateway. It writes the field names of the .proto files, 64-bit
/// numbers as strings and bytes as base64, and omits zero values. It also accepts camel case names, 64-bit numbers
/// without quotes, and enum values by name or number.
/// </summary>
internal static class GatewayJson
{
    /// <summary>
    /// The memory that the conversion needs for each byte of a message: the parsed message, base64 in two-byte
    /// characters, and the growing text buffers.
    /// </summary>
    public const int MemoryPerMessageByte = 16;

    /// <summary>The maximum nesting depth of a JSON value. Each nested transaction adds four levels.</summary>
    private const int DepthMax = 600;

    private static readonly JsonParser s_parser =
        new(new JsonParser.Settings(DepthMax).WithIgnoreUnknownFields(true));

    private static readonly JsonFormatter s_formatter =
        new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    private static readonly JsonWriterOptions s_writer =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    /// <summary>Takes one JSON value from the beginning of the received bytes.</summary>
    /// <param name="buffer">The received bytes. A complete value is removed from them.</param>
    /// <param name="isCompleted">Whether no more bytes will arrive.</param>
    /// <param name="descriptor">The type of the message that the value encodes.</param>
    /// <param name="value">The text of the value, as <see cref="LenientJson"/> rewrites it.</param>
    /// <param name="problem">The reason why the bytes are not valid JSON, or null.</param>
    /// <returns>Whether the buffer contained a complete value.</returns>
    public static bool TryTake(
        ref ReadOnlySequence<byte> buffer, bool isCompleted, MessageDescriptor descriptor, out string value,
        out string? problem)
    {
        value = "";
        problem = null;
        var readerOptions = new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = DepthMax };
        var reader = new Utf8JsonReader(buffer, isCompleted, new JsonReaderState(readerOptions));
        try
        {
            if (!reader.Read())
            {
                return false;
            }
            var start = reader.TokenStartIndex;
            if (!reader.TrySkip())
            {
                return false;
            }
            value = LenientJson.Rewrite(buffer.Slice(start, reader.BytesConsumed - start), descriptor, DepthMax);
            buffer = buffer.Slice(reader.BytesConsumed);
            return true;
        }
        catch (JsonException e)
        {
            problem = isCompleted && buffer.ToArray().AsSpan().Trim(" \t\r\n"u8).IsEmpty ? null : e.Message;
            return false;
        }
    }

    /// <summary>Converts a JSON value into an encoded message.</summary>
    public static bool TryParse(string json, MessageDescriptor descriptor, out byte[] message, out string problem)
    {
        try
        {
            message = s_parser.Parse(json, descriptor).ToByteArray();
            problem = "";
            return true;
        }
        catch (Exception e) when (e is InvalidJsonException or InvalidProtocolBufferException or FormatException)
        {
            message = [];
            problem = e.Message;
            return false;
        }
    }

    /// <summary>Writes a message as JSON unless it exceeds the memory budget.</summary>
    public static bool TryWrite(
        in ReadOnlySequence<byte> message, MessageDescriptor descriptor, IBufferWriter<byte> into, AnswerBudget budget)
    {
        if (message.Length <= AnswerBudget.SmallBytes / MemoryPerMessageByte)
        {
            Write(message, descriptor, into);
            return true;
        }
        var memory = message.Length * MemoryPerMessageByte;
        if (memory > budget.AnswerBytesMax || !budget.TryTake(memory))
        {
            return false;
        }
        try
        {
            Write(message, descriptor, into);
            return true;
        }
        finally
        {
            budget.Return(memory);
        }
    }

    /// <summary>Writes a message as JSON without white space.</summary>
    public static void Write(in ReadOnlySequence<byte> message, MessageDescriptor descriptor, IBufferWriter<byte> into)
    {
        // The answer to a nested transaction can exceed the default depth. Only a stream accepts another limit.
        using var bytes = PipeReader.Create(message).AsStream();
        using var input = CodedInputStream.CreateWithLimits(bytes, int.MaxValue, DepthMax);
        using var formatted = JsonDocument.Parse(
            s_formatter.Format(descriptor.Parser.ParseFrom(input)), new JsonDocumentOptions { MaxDepth = DepthMax });
        using var writer = new Utf8JsonWriter(into, s_writer);
        formatted.WriteTo(writer);
    }

    /// <summary>The body of an error response.</summary>
    public static string Error(GrpcStatus status)
    {
        var message = JsonEncodedText.Encode(status.Message, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
        return $$"""{"error":"{{message}}","message":"{{message}}","code":{{status.CodeText}}}""";
    }

    /// <summary>The last value of a stream that ends with an error.</summary>
    public static string StreamError(GrpcStatus status)
    {
        var message = JsonEncodedText.Encode(status.Message, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
        var http = GatewayStatus.HttpOf(status.Code);
        return $$$"""{"error":{"grpc_code":{{{status.CodeText}}},"http_code":{{{http}}},"message":"{{{message}}}","http_status":"{{{ReasonPhrases.GetReasonPhrase(http)}}}"}}""";
    }
}
