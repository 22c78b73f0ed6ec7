using System.Buffers.Binary;
using Synod.Contracts.Messages;

namespace Synod.ZooKeeper.Protocol;

/// <summary>Writes what a <see cref="JuteReader"/> reads.</summary>
internal static class JuteWriter
{
    public static void Bool(this ByteWriter into, bool value) => into.U8(value ? (byte)1 : (byte)0);

    public static void Int(this ByteWriter into, int value) =>
        BinaryPrimitives.WriteInt32BigEndian(into.Take(sizeof(int)), value);

    public static void Long(this ByteWriter into, long value) =>
        BinaryPrimitives.WriteInt64BigEndian(into.Take(sizeof(long)), value);

    public static void Raw(this ByteWriter into, ReadOnlySpan<byte> bytes) => bytes.CopyTo(into.Take(bytes.Length));

    public static void Buffer(this ByteWriter into, ReadOnlySpan<byte> bytes)
    {
        into.Int(bytes.Length);
        into.Raw(bytes);
    }

    public static void BufferOrNull(this ByteWriter into, byte[]? bytes)
    {
        into.Int(bytes?.Length ?? -1);
        into.Raw(bytes);
    }

    public static void PatchInt(this ByteWriter into, int at, int value) =>
        into.PatchU32(at, BinaryPrimitives.ReverseEndianness((uint)value));
}
