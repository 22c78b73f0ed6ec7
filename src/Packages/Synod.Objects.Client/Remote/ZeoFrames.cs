using System.Buffers;
using System.Buffers.Binary;
using MessagePack;

namespace Synod.Objects.Client.Remote;

/// <summary>Writes the arguments of a call.</summary>
internal delegate void ArgumentWriter(ref MessagePackWriter writer);

/// <summary>Reads the result of a call.</summary>
internal delegate T ResultReader<T>(ref MessagePackReader reader);

/// <summary>
/// Messages to a server: an array with an id, a flag, a name and arguments. The length comes first.
/// The commands that import and export a database use it too.
/// </summary>
internal sealed class ZeoFrames
{
    /// <summary>The version of the protocol. Both sides send it first.</summary>
    public static ReadOnlySpan<byte> Version => "M5"u8;

    private readonly ArrayBufferWriter<byte> _frames = new();

    /// <summary>All frames.</summary>
    public ReadOnlyMemory<byte> Written => _frames.WrittenMemory;

    /// <summary>Removes all frames, and keeps their memory.</summary>
    public void Clear() => _frames.ResetWrittenCount();

    /// <summary>Adds the version.</summary>
    public ZeoFrames AddVersion()
    {
        AddLength(Version.Length);
        _frames.Write(Version);
        return this;
    }

    /// <summary>Adds a call.</summary>
    /// <param name="id">Its id; 0 if the server should not answer.</param>
    /// <param name="method">The name of the method.</param>
    /// <param name="count">The number of arguments.</param>
    /// <param name="arguments">Writes them.</param>
    public ZeoFrames Add(int id, string method, int count, ArgumentWriter arguments)
    {
        var writer = new MessagePackWriter();
        try
        {
            writer.WriteArrayHeader(4);
            writer.WriteInt32(id);
            writer.WriteBoolean(id == 0);
            writer.WriteString(method);
            writer.WriteArrayHeader(count);
            arguments(ref writer);
            AddLength((int)writer.BytesWritten);
            writer.WriteTo(_frames);
            return this;
        }
        finally
        {
            writer.Dispose();
        }
    }

    private void AddLength(int length)
    {
        BinaryPrimitives.WriteInt32BigEndian(_frames.GetSpan(sizeof(int)), length);
        _frames.Advance(sizeof(int));
    }
}

/// <summary>Writes and reads numbers of objects and transactions.</summary>
internal static class NumberEncoding
{
    /// <summary>Writes a number.</summary>
    public static void WriteNumber(this ref MessagePackWriter writer, ulong number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        writer.WriteBinary(bytes);
    }

    /// <summary>Reads a number, or 0 if there is none.</summary>
    public static ulong ReadOptionalNumber(this ref MessagePackReader reader) =>
        reader.TryReadNil() ? 0 : reader.ReadNumber();

    /// <summary>Reads a number.</summary>
    public static ulong ReadNumber(this ref MessagePackReader reader) =>
        reader.ReadBinary() is { Length: sizeof(ulong) } bytes
            ? BinaryPrimitives.ReadUInt64BigEndian(bytes)
            : throw new MessagePackSerializationException("a number of an object or a transaction has 8 bytes");
}
