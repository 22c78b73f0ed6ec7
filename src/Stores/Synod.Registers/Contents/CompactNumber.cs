using Synod.Contracts.Messages;

namespace Synod.Registers.Contents;

/// <summary>
/// Encodes numbers with seven bits per byte, the lowest bits first (LEB128). Most numbers in a register are small, and
/// a node has millions of registers.
/// </summary>
internal static class CompactNumber
{
    private const int BitsPerByte = 7;
    private const byte More = 1 << BitsPerByte;

    /// <summary>Appends a number.</summary>
    public static void Write(ByteWriter writer, ulong number)
    {
        while (number >= More)
        {
            writer.U8((byte)(number | More));
            number >>= BitsPerByte;
        }
        writer.U8((byte)number);
    }

    /// <summary>Reads the number at <paramref name="position"/> and advances the position.</summary>
    /// <returns>False if the bytes end too early or the number is too large.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, ref int position, out ulong number)
    {
        number = 0;
        for (var shift = 0; shift < 64 && position < bytes.Length; shift += BitsPerByte)
        {
            var next = bytes[position++];
            number |= (ulong)(next & (More - 1)) << shift;
            if (next < More)
            {
                return shift < 63 || next <= 1;
            }
        }
        return false;
    }
}
