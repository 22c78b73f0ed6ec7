using System.Globalization;
using System.Text;
using MessagePack;
using Synod.Objects.FileStorage;

namespace Synod.Server.ObjectFiles;

/// <summary>
/// Converts the further data of a transaction: it is a pickle in a FileStorage, and a map for ZEO. What a map cannot
/// contain travels as a pickle in the map, so that an export has it again.
/// </summary>
internal static class ExtensionMap
{
    private const string PickleKey = "extension_pickle";

    /// <summary>Writes the map of a pickle.</summary>
    public static void Write(ref MessagePackWriter writer, ReadOnlyMemory<byte> pickle)
    {
        var isPlain = ExtensionPickle.TryRead(pickle.Span, out var entries);
        WriteValue(ref writer, isPlain ? entries : [new(PickleKey, pickle.ToArray())]);
    }

    /// <summary>Reads a map and returns its pickle.</summary>
    public static byte[] Read(ref MessagePackReader reader) => ReadValue(ref reader) switch
    {
        KeyValuePair<string, object?>[] and [{ Key: PickleKey, Value: byte[] pickle }] => pickle,
        KeyValuePair<string, object?>[] entries => ExtensionPickle.Write(entries),
        _ => [],
    };

    private static void WriteValue(ref MessagePackWriter writer, object? value)
    {
        switch (value)
        {
            case bool truth:
                writer.WriteBoolean(truth);
                break;
            case long number:
                writer.WriteInt64(number);
                break;
            case double number:
                writer.WriteDouble(number);
                break;
            case string text:
                writer.WriteString(text);
                break;
            case byte[] bytes:
                writer.WriteBinary(bytes);
                break;
            case IReadOnlyList<KeyValuePair<string, object?>> entries:
                writer.WriteMapHeader(entries.Count);
                foreach (var (key, entry) in entries)
                {
                    writer.WriteString(key);
                    WriteValue(ref writer, entry);
                }
                break;
            case object?[] items:
                writer.WriteArrayHeader(items.Length);
                foreach (var item in items)
                {
                    WriteValue(ref writer, item);
                }
                break;
            default:
                writer.WriteNil();
                break;
        }
    }

    private static object? ReadValue(ref MessagePackReader reader)
    {
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Boolean:
                return reader.ReadBoolean();
            case MessagePackType.Integer:
                return reader.TryPeek(out var code) && code == MessagePackCode.UInt64
                    ? reader.ReadUInt64()
                    : reader.ReadInt64();
            case MessagePackType.Float:
                return reader.ReadDouble();
            case MessagePackType.String:
                return reader.ReadString();
            case MessagePackType.Binary:
                return reader.ReadBinary();
            case MessagePackType.Array:
                var items = new object?[reader.ReadArrayHeader()];
                for (var i = 0; i < items.Length; i++)
                {
                    items[i] = ReadValue(ref reader);
                }
                return items;
            case MessagePackType.Map:
                var entries = new KeyValuePair<string, object?>[reader.ReadMapHeader()];
                for (var i = 0; i < entries.Length; i++)
                {
                    entries[i] = new(TextOf(ReadValue(ref reader)), ReadValue(ref reader));
                }
                return entries;
            default:
                reader.Skip();
                return null;
        }
    }

    /// <summary>Clients can also use bytes as keys. They must not stop an export.</summary>
    private static string TextOf(object? key) =>
        key is byte[] bytes ? Encoding.Latin1.GetString(bytes) : string.Create(CultureInfo.InvariantCulture, $"{key}");
}
