using System.Buffers.Binary;

namespace Synod.Api.S3.Bodies;

/// <summary>A reflected CRC that begins with all bits set, and is inverted at the end.</summary>
internal sealed class Crc(ulong polynomial, int length)
{
    private readonly ulong[] _tables = TablesOf(polynomial);

    public static Crc Crc32 { get; } = new(0xEDB88320, sizeof(uint));

    public static Crc Crc32C { get; } = new(0x82F63B78, sizeof(uint));

    public static Crc Crc64Nvme { get; } = new(0x9A6C9329AC4BC9B5, sizeof(ulong));

    /// <summary>The polynomial 1. Lower bits stand for higher powers.</summary>
    private ulong One => 1UL << ((8 * length) - 1);

    /// <summary>The CRC of a content that further bytes follow. That of an empty content is 0.</summary>
    public ulong Append(ulong crc, ReadOnlySpan<byte> bytes)
    {
        var (ones, t) = (One | (One - 1), _tables);
        crc ^= ones;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            var x = crc ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            crc = t[0x700 + (byte)x] ^ t[0x600 + (byte)(x >> 8)] ^ t[0x500 + (byte)(x >> 16)]
                ^ t[0x400 + (byte)(x >> 24)] ^ t[0x300 + (byte)(x >> 32)] ^ t[0x200 + (byte)(x >> 40)]
                ^ t[0x100 + (byte)(x >> 48)] ^ t[x >> 56];
        }
        foreach (var next in bytes)
        {
            crc = t[(byte)crc ^ next] ^ (crc >> 8);
        }
        return crc ^ ones;
    }

    /// <summary>The CRC of two contents in a row. Each further byte multiplies the first CRC by x to the 8th.</summary>
    public ulong Combine(ulong first, ReadOnlySpan<byte> second, long secondLength)
    {
        for (var power = One >> 8; secondLength > 0; secondLength >>= 1, power = Multiply(power, power))
        {
            first = (secondLength & 1) == 0 ? first : Multiply(first, power);
        }
        return first ^ (length == sizeof(uint)
            ? BinaryPrimitives.ReadUInt32BigEndian(second)
            : BinaryPrimitives.ReadUInt64BigEndian(second));
    }

    public byte[] ToBytes(ulong crc)
    {
        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, crc);
        return bytes[^length..];
    }

    /// <summary>Eight tables. Table n has the remainder of a byte that n zero bytes follow.</summary>
    private static ulong[] TablesOf(ulong polynomial)
    {
        var tables = new ulong[0x800];
        for (var i = 0; i < tables.Length; i++)
        {
            tables[i] = i < 0x100 ? (ulong)i : tables[i - 0x100];
            for (var bit = 0; bit < 8; bit++)
            {
                tables[i] = (tables[i] >> 1) ^ ((tables[i] & 1) * polynomial);
            }
        }
        return tables;
    }

    private ulong Multiply(ulong one, ulong other)
    {
        var product = 0UL;
        for (var bit = One; bit != 0; bit >>= 1)
        {
            product ^= (one & bit) == 0 ? 0 : other;
            other = (other >> 1) ^ ((other & 1) * polynomial);
        }
        return product;
    }
}
