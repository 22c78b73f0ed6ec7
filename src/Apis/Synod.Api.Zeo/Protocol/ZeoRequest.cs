using System.Buffers.Binary;
using System.Text;
using MessagePack;

namespace Synod.Api.Zeo.Protocol;

/// <summary>A request of a client.</summary>
/// <param name="Id">Its id as the client has encoded it. The answer repeats it.</param>
/// <param name="WantsAnswer">Whether the client waits for an answer. Otherwise an error closes the connection.</param>
/// <param name="Method">The name of the method.</param>
/// <param name="Arguments">The encoded arguments, without the header of the array.</param>
/// <param name="Count">The number of arguments.</param>
internal readonly record struct ZeoRequest(
    ReadOnlyMemory<byte> Id, bool WantsAnswer, string Method, ReadOnlyMemory<byte> Arguments, int Count)
{
    /// <summary>Limits the id, which waiting requests keep, and the method's name, which the log can repeat.</summary>
    private const int LabelBytesMax = 128;

    /// <summary>Reads a message. Throws an exception of the MessagePack library if it is malformed.</summary>
    public static ZeoRequest Read(ReadOnlyMemory<byte> message)
    {
        message = message[..LengthOfValue(message)];
        var reader = new MessagePackReader(message);
        if (reader.ReadArrayHeader() != 4)
        {
            throw new MessagePackSerializationException("a message has four parts");
        }
        var id = ReadLabel(ref reader);
        var isAsync = reader.NextMessagePackType == MessagePackType.Boolean ? reader.ReadBoolean() : reader.ReadInt64() != 0;
        var method = new MessagePackReader(ReadLabel(ref reader)).ReadString() ?? "";
        var count = reader.NextMessagePackType == MessagePackType.Array ? reader.ReadArrayHeader() : 0;
        return new ZeoRequest(id, !isAsync, method, message[(int)reader.BytesConsumed..], count);
    }

    /// <summary>Returns a reader at the first argument.</summary>
    public MessagePackReader Read() => new(Arguments);

    /// <summary>Checks every length in a message, so that later reads of its arguments meet no wrong one.</summary>
    private static int LengthOfValue(ReadOnlyMemory<byte> message)
    {
        var reader = new MessagePackReader(message);
        reader.Skip();
        return (int)reader.BytesConsumed;
    }

    private static byte[] ReadLabel(ref MessagePackReader reader) =>
        reader.ReadRaw() is { Length: <= LabelBytesMax } label
            ? label
            : throw new MessagePackSerializationException($"its id or method has more than {LabelBytesMax} bytes");
}

/// <summary>Reads arguments in all forms that clients use.</summary>
internal static class ArgumentReading
{
    /// <summary>Reads a number of an object or a transaction: 8 bytes, or nil for 0.</summary>
    public static ulong ReadId(this ref MessagePackReader reader)
    {
        if (reader.TryReadNil())
        {
            return 0;
        }
        var bytes = reader.ReadData();
        return bytes.Length == sizeof(ulong)
            ? BinaryPrimitives.ReadUInt64BigEndian(bytes.Span)
            : throw new MessagePackSerializationException("a number of an object or a transaction has 8 bytes");
    }

    /// <summary>Reads bytes, which old clients send as a text.</summary>
    public static ReadOnlyMemory<byte> ReadData(this ref MessagePackReader reader) => reader.NextMessagePackType switch
    {
        MessagePackType.Nil => reader.TryReadNil() ? default(ReadOnlyMemory<byte>) : default,
        MessagePackType.String => Encoding.Latin1.GetBytes(reader.ReadString() ?? ""),
        _ => reader.ReadBinary(),
    };

    /// <summary>Reads the map that a client adds to a transaction. Other values count as none.</summary>
    public static ReadOnlyMemory<byte> ReadExtension(this ref MessagePackReader reader)
    {
        var isMap = reader.NextMessagePackType == MessagePackType.Map;
        var encoded = reader.ReadRaw();
        return isMap ? encoded : default;
    }

    /// <summary>Reads a truth value, which clients also send as a number.</summary>
    public static bool ReadTruth(this ref MessagePackReader reader) => reader.NextMessagePackType switch
    {
        MessagePackType.Boolean => reader.ReadBoolean(),
        MessagePackType.Nil => !reader.TryReadNil(),
        _ => reader.ReadInt64() != 0,
    };

    /// <summary>Reads the client's number of a transaction. It is the same only within the connection.</summary>
    public static ulong ReadTransaction(this ref MessagePackReader reader) => reader.ReadUInt64();
}
