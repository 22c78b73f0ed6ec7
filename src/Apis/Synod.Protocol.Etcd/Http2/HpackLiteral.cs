using System.Buffers;

namespace Synod.Protocol.Etcd.Http2;

/// <summary>Encodes header fields without tables and without Huffman code, so that no state is needed.</summary>
internal static class HpackLiteral
{
    /// <summary>The most bytes that the encoding adds to a name and a value.</summary>
    public const int OverheadBytesMax = 13;

    /// <summary>Writes a literal field without indexing (RFC 7541, §6.2.2). The value is at its end.</summary>
    public static void Write(IBufferWriter<byte> block, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var target = block.GetSpan(name.Length + value.Length + OverheadBytesMax);
        target[0] = 0;
        var length = 1 + WriteString(target[1..], name);
        block.Advance(length + WriteString(target[length..], value));
    }

    private static int WriteString(Span<byte> target, ReadOnlySpan<byte> text)
    {
        // The length is an integer with a prefix of seven bits (RFC 7541, §5.1).
        const int PrefixMax = 0x7f;
        var at = 0;
        var rest = text.Length;
        if (rest >= PrefixMax)
        {
            target[at++] = PrefixMax;
            for (rest -= PrefixMax; rest >= 0x80; rest >>= 7)
            {
                target[at++] = (byte)(rest | 0x80);
            }
        }
        target[at++] = (byte)rest;
        text.CopyTo(target[at..]);
        return at + text.Length;
    }
}
