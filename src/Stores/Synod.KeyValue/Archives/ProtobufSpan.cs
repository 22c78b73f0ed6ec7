using System.Numerics;

namespace Synod.KeyValue.Archives;

/// <summary>Reads and writes protobuf fields in spans without allocations. Tags have one byte.</summary>
internal static class ProtobufSpan
{
    private const int VarintBytesMax = 10;

    /// <summary>The length of a number field; 0 if the number is 0, because such a field is omitted.</summary>
    public static int Measure(long number) => number == 0 ? 0 : 1 + VarintBytes((ulong)number);

    /// <summary>The length of a bytes field; 0 if it is empty, because such a field is omitted.</summary>
    public static int Measure(ReadOnlySpan<byte> bytes) => MeasureBytes(bytes.Length);

    /// <summary>The same for a number of bytes.</summary>
    public static int MeasureBytes(int length) => length == 0 ? 0 : 1 + VarintBytes((ulong)length) + length;

    /// <summary>Writes a number field.</summary>
    /// <returns>The rest of the span.</returns>
    public static Span<byte> Write(Span<byte> into, byte tag, long number)
    {
        if (number == 0)
        {
            return into;
        }
        into[0] = tag;
        return WriteVarint(into[1..], (ulong)number);
    }

    /// <summary>Writes a bytes field.</summary>
    /// <returns>The rest of the span.</returns>
    public static Span<byte> Write(Span<byte> into, byte tag, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return into;
        }
        into[0] = tag;
        into = WriteVarint(into[1..], (ulong)bytes.Length);
        bytes.CopyTo(into);
        return into[bytes.Length..];
    }

    /// <summary>Reads the next field.</summary>
    /// <param name="from">
    /// The input. The call advances it past the field. If the bytes are malformed, it stays unchanged and is not empty.
    /// </param>
    /// <param name="tag">The tag, or 0 if it has more than one byte.</param>
    /// <param name="number">The value of a number field.</param>
    /// <param name="bytes">The value of a bytes field.</param>
    /// <returns>False at the end, or if the bytes are malformed.</returns>
    public static bool TryReadField(
        scoped ref ReadOnlySpan<byte> from, out byte tag, out long number, out ReadOnlySpan<byte> bytes)
    {
        tag = 0;
        number = 0;
        bytes = default;
        var rest = from;
        if (!TryReadVarint(ref rest, out var wideTag))
        {
            return false;
        }
        tag = wideTag <= 0x7F ? (byte)wideTag : (byte)0;
        var length = (wideTag & 7) switch { 1 => 8UL, 5 => 4UL, _ => 0UL };
        switch (wideTag & 7)
        {
            case 0 when TryReadVarint(ref rest, out var value):
                number = (long)value;
                break;
            case 1 or 5:
                break;
            case 2 when TryReadVarint(ref rest, out length):
                break;
            default:
                return false;
        }
        if (length > (ulong)rest.Length)
        {
            return false;
        }
        bytes = rest[..(int)length];
        from = rest[(int)length..];
        return true;
    }

    private static int VarintBytes(ulong value) => (BitOperations.Log2(value | 1) / 7) + 1;

    private static Span<byte> WriteVarint(Span<byte> into, ulong value)
    {
        var at = 0;
        for (; value > 0x7F; value >>= 7)
        {
            into[at++] = (byte)(value | 0x80);
        }
        into[at] = (byte)value;
        return into[(at + 1)..];
    }

    private static bool TryReadVarint(ref ReadOnlySpan<byte> from, out ulong value)
    {
        value = 0;
        for (var at = 0; at < Math.Min(from.Length, VarintBytesMax); at++)
        {
            value |= (ulong)(from[at] & 0x7F) << (7 * at);
            if (from[at] <= 0x7F)
            {
                from = from[(at + 1)..];
                return true;
            }
        }
        return false;
    }
}
