using System.Buffers.Binary;

namespace Synod.ZooKeeper.Protocol;

/// <summary>
/// Reads Jute, the big-endian encoding of ZooKeeper. It never throws: the first invalid field sets
/// <see cref="IsBad"/>, and every later field reads as zero.
/// </summary>
internal ref struct JuteReader(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    public bool IsBad { get; private set; }

    public byte Byte() => Take(1) is [var value] ? value : (byte)0;

    public bool Bool() => Byte() != 0;

    public int Int() => BinaryPrimitives.TryReadInt32BigEndian(Take(sizeof(int)), out var value) ? value : 0;

    public long Long() => BinaryPrimitives.TryReadInt64BigEndian(Take(sizeof(long)), out var value) ? value : 0;

    /// <summary>A buffer or a string. Null reads as empty.</summary>
    public ReadOnlySpan<byte> Buffer() => Buffer(out _);

    public ReadOnlySpan<byte> Buffer(out bool isNull)
    {
        var length = Int();
        isNull = length == -1;
        return isNull ? default : Take(length);
    }

    public byte[]? ArrayOrNull() => Buffer(out var isNull) is var value && isNull ? null : value.ToArray();

    /// <summary>The length of a list whose items have at least four bytes. Null reads as empty.</summary>
    public int Count()
    {
        var count = Int();
        Require(count >= -1 && count <= Rest.Length / sizeof(int));
        return IsBad ? 0 : Math.Max(count, 0);
    }

    public void Require(bool isValid)
    {
        if (!isValid)
        {
            IsBad = true;
            Rest = default;
        }
    }

    public ReadOnlySpan<byte> Take(int count)
    {
        Require((uint)count <= (uint)Rest.Length);
        if (IsBad)
        {
            return default;
        }
        var taken = Rest[..count];
        Rest = Rest[count..];
        return taken;
    }
}
