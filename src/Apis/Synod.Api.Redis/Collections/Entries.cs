using System.Runtime.CompilerServices;

namespace Synod.Api.Redis.Collections;

/// <summary>The format of an item, name, value or score: its length, seven bits a byte, and then its bytes.</summary>
internal static class Entries
{
    public static int SizeOf(ReadOnlySpan<byte> entry) => entry.Length + 1 + (int.Log2(entry.Length) / 7);

    public static void Write(ReadOnlySpan<byte> entry, Span<byte> buffer)
    {
        var (length, end) = ((uint)entry.Length, 0);
        for (; length >= 0x80; length >>= 7)
        {
            buffer[end++] = (byte)(length | 0x80);
        }
        buffer[end++] = (byte)length;
        entry.CopyTo(buffer[end..]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static (int Start, int Length) ReadLength(byte[] bytes, int at)
    {
        var length = bytes[at] & 0x7F;
        for (var shift = 7; bytes[at++] >= 0x80; shift += 7)
        {
            length |= (bytes[at] & 0x7F) << shift;
        }
        return (at, length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> EntryAt(byte[] bytes, int at)
    {
        var (start, length) = ReadLength(bytes, at);
        return bytes.AsSpan(start, length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int EndOfEntry(byte[] bytes, int at)
    {
        var (start, length) = ReadLength(bytes, at);
        return start + length;
    }
}
