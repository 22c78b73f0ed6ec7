using System.Buffers.Binary;
using MessagePack;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Protocol;

/// <summary>Writes a value into a message.</summary>
internal delegate void ValueWriter(ref MessagePackWriter writer);

/// <summary>
/// Creates the messages of the server: an array with the id of the request, a flag, a name and a value. The length comes
/// first.
/// </summary>
internal static class ZeoMessage
{
    /// <summary>The number of bytes of the length before each message.</summary>
    public const int LengthBytes = 4;

    private const string ReplyName = ".reply";
    private const int ErrorFlag = 2;

    /// <summary>The first message on a connection: the format of all others.</summary>
    public static readonly byte[] Greeting = [0, 0, 0, 2, (byte)'M', (byte)'5'];

    /// <summary>An answer.</summary>
    /// <param name="id">The id of the request, as the client has encoded it.</param>
    /// <param name="value">Writes the result.</param>
    public static byte[] Answer(ReadOnlyMemory<byte> id, ValueWriter value) => Create(id, 0, ReplyName, value);

    /// <summary>An answer without a result.</summary>
    public static byte[] Nil(ReadOnlyMemory<byte> id) =>
        Answer(id, static (ref MessagePackWriter writer) => writer.WriteNil());

    /// <summary>An answer with the number of a transaction.</summary>
    public static byte[] Tid(ReadOnlyMemory<byte> id, ulong tid) =>
        Answer(id, (ref writer) => WriteId(ref writer, tid));

    /// <summary>An answer that lets the client raise an exception.</summary>
    /// <param name="id">The id of the request.</param>
    /// <param name="name">The name of the exception's class.</param>
    /// <param name="data">Writes its data. The client accepts only the form that belongs to the class.</param>
    public static byte[] Error(ReadOnlyMemory<byte> id, string name, ValueWriter data) =>
        Create(id, ErrorFlag, ReplyName, (ref MessagePackWriter writer) =>
        {
            writer.WriteArrayHeader(2);
            writer.WriteString(name);
            data(ref writer);
        });

    /// <summary>Whether a message of the server answers the request with this id.</summary>
    public static bool IsAnswerTo(ReadOnlySpan<byte> id, ReadOnlySpan<byte> message, out bool isError)
    {
        var parts = message[(LengthBytes + 1)..]; // The header of the array has one byte.
        var flag = parts.Length > id.Length && parts.StartsWith(id) ? parts[id.Length] : -1;
        isError = flag == ErrorFlag;
        return flag is 0 or ErrorFlag;
    }

    /// <summary>A message that answers no request.</summary>
    /// <param name="name">The name of the client's method.</param>
    /// <param name="arguments">Writes the array of arguments.</param>
    public static byte[] Push(string name, ValueWriter arguments) => Create(new byte[1], 1, name, arguments);

    /// <summary>The size of the database, after a commit of the client and after a pack.</summary>
    public static byte[] Info(Progress progress) => Push("info", (ref MessagePackWriter writer) =>
    {
        writer.WriteArrayHeader(1);
        writer.WriteMapHeader(2);
        writer.WriteString("length");
        writer.WriteInt64(progress.Objects);
        writer.WriteString("size");
        writer.WriteInt64(progress.Bytes);
    });

    /// <summary>Writes a number of an object or a transaction.</summary>
    public static void WriteId(ref MessagePackWriter writer, ulong id)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, id);
        writer.WriteBinary(bytes);
    }

    public static void WriteIdOrNil(ref MessagePackWriter writer, ulong id)
    {
        if (id == 0)
        {
            writer.WriteNil();
        }
        else
        {
            WriteId(ref writer, id);
        }
    }

    public static void WriteIds(ref MessagePackWriter writer, IReadOnlyCollection<ulong> ids)
    {
        writer.WriteArrayHeader(ids.Count);
        foreach (var id in ids)
        {
            WriteId(ref writer, id);
        }
    }

    /// <summary>Tells a client which objects were written up to a transaction.</summary>
    public static ValueWriter Invalidations(ulong tid, IReadOnlyCollection<ulong> oids) => (ref writer) =>
    {
        writer.WriteArrayHeader(2);
        WriteId(ref writer, tid);
        WriteIds(ref writer, oids);
    };

    /// <summary>Writes the two map entries that describe a conflict.</summary>
    public static void WriteConflictEntries(ref MessagePackWriter writer, ulong oid, ulong newest, ulong seen)
    {
        writer.WriteString("oid");
        WriteId(ref writer, oid);
        writer.WriteString("serials");
        writer.WriteArrayHeader(2);
        WriteId(ref writer, newest);
        WriteId(ref writer, seen);
    }

    private static byte[] Create(ReadOnlyMemory<byte> id, int flag, string name, ValueWriter value)
    {
        var writer = new MessagePackWriter();
        try
        {
            writer.WriteArrayHeader(4);
            writer.WriteRaw(id.Span);
            writer.WriteInt32(flag);
            writer.WriteString(name);
            value(ref writer);
            var message = new byte[LengthBytes + writer.BytesWritten];
            BinaryPrimitives.WriteInt32BigEndian(message, message.Length - LengthBytes);
            writer.WriteTo(message.AsSpan(LengthBytes));
            return message;
        }
        finally
        {
            writer.Dispose();
        }
    }
}
