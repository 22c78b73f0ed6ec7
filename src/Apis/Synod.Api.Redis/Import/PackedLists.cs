using System.Buffers.Binary;

namespace Synod.Api.Redis.Import;

/// <summary>Reads the forms in which Redis stores a small collection as one string.</summary>
internal static class PackedLists
{
    private const byte End = 0xFF;

    public static List<byte[]> ReadIntegerSet(RdbInput file)
    {
        var input = new ByteCursor(file.String(), file);
        var width = RdbInput.Signed(input.Take(4)) is (2 or 4 or 8) and var valid ? valid : throw file.Damaged();
        var items = new List<byte[]>();
        for (var left = RdbInput.Signed(input.Take(4)); left > 0; left--)
        {
            items.Add(RdbInput.TextOf(RdbInput.Signed(input.Take(width))));
        }
        return items;
    }

    /// <summary>The form of a hash before Redis 2.6. Unused bytes can follow each value.</summary>
    public static List<byte[]> ReadZipMap(RdbInput file)
    {
        var (input, items) = (new ByteCursor(file.String(), file), new List<byte[]>());
        input.Take(1);
        while (input.Byte() is not End and var head)
        {
            items.Add(input.Take(Length(head)).ToArray());
            var (length, unused) = (Length(input.Byte()), input.Byte());
            items.Add(input.Take(length).ToArray());
            input.Take(unused);
        }
        return items;

        long Length(byte first) => first < 0xFE ? first : RdbInput.Signed(input.Take(4));
    }

    /// <summary>The form of Redis 6. Each item begins with the length of the one before it.</summary>
    public static List<byte[]> ReadZipList(RdbInput file)
    {
        var (input, items) = (new ByteCursor(file.String(), file), new List<byte[]>());
        input.Take(10);
        while (input.Byte() is not End and var previous)
        {
            input.Take(previous == 0xFE ? 4 : 0);
            items.Add(input.Byte() switch
            {
                < 0x40 and var length => input.Take(length).ToArray(),
                < 0x80 and var high => input.Take(((high & 0x3F) << 8) | input.Byte()).ToArray(),
                0x80 => input.Take(BinaryPrimitives.ReadUInt32BigEndian(input.Take(4))).ToArray(),
                0xC0 => Number(input, 2),
                0xD0 => Number(input, 4),
                0xE0 => Number(input, 8),
                0xF0 => Number(input, 3),
                0xFE => Number(input, 1),
                > 0xF0 and < 0xFE and var small => RdbInput.TextOf(small - 0xF1),
                _ => throw file.Damaged(),
            });
        }
        return items;
    }

    /// <summary>The form since Redis 7. Each item ends with its own length, in parts of seven bits.</summary>
    public static List<byte[]> ReadListPack(RdbInput file)
    {
        var (input, items) = (new ByteCursor(file.String(), file), new List<byte[]>());
        input.Take(6);
        for (var start = input.Position; input.Byte() is not End and var head; start = input.Position)
        {
            items.Add(head switch
            {
                < 0x80 => RdbInput.TextOf(head),
                < 0xC0 => input.Take(head & 0x3F).ToArray(),
                < 0xE0 => RdbInput.TextOf((((head << 8) | input.Byte()) << 19) >> 19),
                < 0xF0 => input.Take(((head & 0x0F) << 8) | input.Byte()).ToArray(),
                0xF0 => input.Take(RdbInput.Signed(input.Take(4))).ToArray(),
                <= 0xF3 => Number(input, head - 0xEF),
                0xF4 => Number(input, 8),
                _ => throw file.Damaged(),
            });
            var bytes = input.Position - start;
            input.Take(bytes switch { <= 127 => 1, < 16_383 => 2, < 2_097_151 => 3, < 268_435_455 => 4, _ => 5 });
        }
        return items;
    }

    private static byte[] Number(ByteCursor input, int bytes) => RdbInput.TextOf(RdbInput.Signed(input.Take(bytes)));
}
