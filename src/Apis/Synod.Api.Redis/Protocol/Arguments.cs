using System.Buffers.Binary;
using System.Text;

namespace Synod.Api.Redis.Protocol;

/// <summary>The arguments of a <see cref="Command"/>. Number 0 is its name.</summary>
internal readonly ref struct Arguments(ReadOnlySpan<byte> bytes)
{
    /// <summary>The length of the header. The table with the end of each argument follows it.</summary>
    public const int HeaderBytes = 13;

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    /// <summary>The version of the protocol for the answer.</summary>
    public int Protocol => _bytes[0] & 0xF;

    /// <summary>The budget of work for this change is halved so many times.</summary>
    public int Halvings => _bytes[0] >> 4;

    /// <summary>When the command arrived, in Unix milliseconds.</summary>
    public long Now => BinaryPrimitives.ReadInt64LittleEndian(_bytes[1..]);

    /// <summary>The number of arguments, with the name.</summary>
    public int Count => BinaryPrimitives.ReadInt32LittleEndian(_bytes[9..]);

    /// <summary>The name in lower case, as Redis shows it in errors.</summary>
    public string Name => TextOf(0).ToLowerInvariant();

    /// <summary>An argument.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        get
        {
            var (start, length) = PlaceOf(index);
            return _bytes.Slice(start, length);
        }
    }

    /// <summary>
    /// Whether the bytes are well-formed. A change from another node can be malformed, because that node can be faulty.
    /// </summary>
    public static bool AreValid(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderBytes || new Arguments(bytes).Protocol is not (2 or 3))
        {
            return false;
        }
        var count = BinaryPrimitives.ReadInt32LittleEndian(bytes[9..]);
        if (count is < 1 or > RespLimits.ArgumentsMax || bytes.Length - HeaderBytes < 4 * count)
        {
            return false;
        }
        var end = HeaderBytes + (4 * count);
        for (var i = 0; i < count; i++)
        {
            var next = BinaryPrimitives.ReadInt32LittleEndian(bytes[(HeaderBytes + (4 * i))..]);
            if (next < end || next > bytes.Length)
            {
                return false;
            }
            end = next;
        }
        return end == bytes.Length;
    }

    /// <summary>Returns the position and the length of an argument.</summary>
    public (int Start, int Length) PlaceOf(int index)
    {
        var start = index == 0 ? HeaderBytes + (4 * Count) : EndOf(index - 1);
        return (start, EndOf(index) - start);
    }

    /// <summary>Returns an argument as text. Bytes outside ASCII become question marks.</summary>
    public string TextOf(int index) => Encoding.ASCII.GetString(this[index]);

    /// <summary>Whether an argument is the given word, in upper or lower case.</summary>
    /// <param name="index">The argument.</param>
    /// <param name="word">The word in upper case.</param>
    public bool Is(int index, ReadOnlySpan<byte> word) => Ascii.EqualsIgnoreCase(this[index], word);

    private int EndOf(int index) => BinaryPrimitives.ReadInt32LittleEndian(_bytes[(HeaderBytes + (4 * index))..]);
}
