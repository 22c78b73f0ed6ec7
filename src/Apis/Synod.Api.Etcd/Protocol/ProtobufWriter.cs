using System.Numerics;
using System.Runtime.CompilerServices;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Protocol;

/// <summary>
/// Writes protobuf fields directly into a buffer. Zero and empty fields are omitted, as in proto3.
/// </summary>
internal static class ProtobufWriter
{
    /// <summary>The length of a number as varint.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SizeOf(ulong value) => (BitOperations.Log2(value | 1) * 9 + 73) / 64;

    /// <summary>The length of a numeric field with its tag; 0 if the number is zero.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SizeOfField(int field, long value) =>
        value == 0 ? 0 : SizeOf((ulong)field << 3) + SizeOf((ulong)value);

    /// <summary>The length of a bytes field with its tag and length prefix; 0 if it is empty.</summary>
    public static int SizeOfField(int field, ReadOnlySpan<byte> value) =>
        value.IsEmpty ? 0 : SizeOfMessage(field, value.Length);

    /// <summary>
    /// The length of a message field with its tag and length prefix. An empty message is written, too.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SizeOfMessage(int field, int length) =>
        SizeOf((ulong)field << 3) + SizeOf((ulong)length) + length;

    public static void Field(PooledBuffer into, int field, long value)
    {
        if (value != 0)
        {
            Varint(into, (ulong)field << 3);
            Varint(into, (ulong)value);
        }
    }

    /// <summary>
    /// Writes the tag and the length of a message field. The caller then writes exactly that many bytes.
    /// </summary>
    public static void Header(PooledBuffer into, int field, int length)
    {
        Varint(into, ((ulong)field << 3) | (ulong)WireType.LengthDelimited);
        Varint(into, (ulong)length);
    }

    public static void Varint(PooledBuffer into, ulong value) => Varint(into.Append(SizeOf(value)), value);

    /// <summary>Writes a number, and returns its length.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Varint(Span<byte> into, ulong value)
    {
        var at = 0;
        while (value >= 0x80)
        {
            into[at++] = (byte)(value | 0x80);
            value >>= 7;
        }
        into[at] = (byte)value;
        return at + 1;
    }
}
