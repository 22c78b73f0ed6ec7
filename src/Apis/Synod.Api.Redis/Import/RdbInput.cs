using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Synod.Api.Redis.Import;

/// <summary>Reads the numbers and strings of an RDB file, and computes its checksum.</summary>
internal sealed class RdbInput(Stream stream)
{
    /// <summary>The longest string of Redis.</summary>
    private const int StringBytesMax = 512 << 20;

    /// <summary>Three bytes of LZF give at most 264.</summary>
    private const int CompressionMax = 88;

    /// <summary>The CRC-64 of Jones, reflected.</summary>
    private const ulong Polynomial = 0x95AC9329AC4BC9B5;

    private static readonly ulong[] SumOfByte =
        [.. Enumerable.Range(0, 256).Select(static first => Enumerable.Range(0, 8)
        .Aggregate((ulong)first, static (sum, _) => (sum >> 1) ^ ((sum & 1) * Polynomial)))];

    private long _left = stream.Length - stream.Position;

    /// <summary>The checksum of all bytes so far.</summary>
    public ulong Sum { get; private set; }

    public static byte[] TextOf(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>A number with a sign, whose least significant byte comes first.</summary>
    public static long Signed(ReadOnlySpan<byte> bytes)
    {
        long number = (sbyte)bytes[^1];
        for (var i = bytes.Length - 2; i >= 0; i--)
        {
            number = (number << 8) | bytes[i];
        }
        return number;
    }

    public InvalidDataException Damaged() => new($"the RDB file is damaged before byte {stream.Position}");

    public byte[] Bytes(ulong count)
    {
        if (count > (ulong)Math.Min(_left, StringBytesMax))
        {
            throw new InvalidDataException("the RDB file is incomplete or damaged; copy it again");
        }
        var bytes = new byte[count];
        stream.ReadExactly(bytes);
        _left -= bytes.Length;
        foreach (var next in bytes)
        {
            Sum = SumOfByte[(byte)Sum ^ next] ^ (Sum >> 8);
        }
        return bytes;
    }

    public byte Byte() => Bytes(1)[0];

    public long Int64() => Signed(Bytes(8));

    public ulong Length() => Length(Byte());

    public void SkipLengths(int count)
    {
        for (var i = 0; i < count; i++)
        {
            Length();
        }
    }

    /// <summary>Reads a number, and calls an action that often.</summary>
    public void Repeat(Action read)
    {
        for (var left = Length(); left > 0; left--)
        {
            read();
        }
    }

    public byte[] String() => Byte() switch
    {
        >= 0xC0 and <= 0xC2 and var first => TextOf(Signed(Bytes(1UL << (first - 0xC0)))),
        0xC3 => Decompress(Length(), Length()),
        var first => Bytes(Length(first)),
    };

    private ulong Length(byte first) => first switch
    {
        < 0x40 => first,
        < 0x80 => ((first & 0x3FUL) << 8) | Byte(),
        0x80 => BinaryPrimitives.ReadUInt32BigEndian(Bytes(4)),
        0x81 => BinaryPrimitives.ReadUInt64BigEndian(Bytes(8)),
        _ => throw Damaged(),
    };

    /// <summary>LZF: each part is a run of literal bytes, or repeats earlier output.</summary>
    private byte[] Decompress(ulong compressedBytes, ulong plainBytes)
    {
        var input = new ByteCursor(Bytes(compressedBytes), this);
        var output = new byte[plainBytes <= Math.Min(StringBytesMax, CompressionMax * compressedBytes)
            ? plainBytes : throw Damaged()];
        var written = 0;
        while (!input.IsAtEnd)
        {
            var head = input.Byte();
            var isLiteral = head < 32;
            var length = isLiteral ? head + 1 : 2 + (head >> 5) + (head >> 5 == 7 ? input.Byte() : 0);
            var from = isLiteral ? 0 : written - 1 - (((head & 0x1F) << 8) | input.Byte());
            if (from < 0 || length > output.Length - written)
            {
                throw Damaged();
            }
            for (var i = 0; i < length; i++)
            {
                output[written++] = isLiteral ? input.Byte() : output[from + i];
            }
        }
        return written == output.Length ? output : throw Damaged();
    }
}

/// <summary>Reads a string of an RDB file that has a structure of its own.</summary>
internal sealed class ByteCursor(byte[] bytes, RdbInput file)
{
    public int Position { get; private set; }

    public bool IsAtEnd => Position == bytes.Length;

    public byte Byte() => Take(1)[0];

    public ReadOnlySpan<byte> Take(long count)
    {
        if (count < 0 || count > bytes.Length - Position)
        {
            throw file.Damaged();
        }
        Position += (int)count;
        return bytes.AsSpan(Position - (int)count, (int)count);
    }
}
