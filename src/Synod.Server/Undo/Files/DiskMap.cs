using System.Buffers.Binary;
using System.Security.Cryptography;
using Synod.Server.CommandLine;

namespace Synod.Server.Undo.Files;

/// <summary>A hash table in a temporary file. Only the heads of its chains are in memory.</summary>
internal sealed class DiskMap : IDisposable
{
    private const int Chains = 1 << 20;

    /// <summary>An item has the hash of its key, the place of the next item, and the length of its value.</summary>
    private const int NextAt = SHA256.HashSizeInBytes;
    private const int LengthAt = NextAt + sizeof(long);
    private const int HeaderBytes = LengthAt + sizeof(int);

    private readonly FileStream _file = TemporaryFile.Create();
    private readonly long[] _heads = new long[Chains];

    /// <summary>The place 0 ends a chain.</summary>
    private long _end = 1;

    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var item = new byte[HeaderBytes + value.Length];
        SHA256.HashData(key, item);
        BinaryPrimitives.WriteInt64LittleEndian(item.AsSpan(NextAt), _heads[ChainOf(item)]);
        BinaryPrimitives.WriteInt32LittleEndian(item.AsSpan(LengthAt), value.Length);
        value.CopyTo(item.AsSpan(HeaderBytes));
        RandomAccess.Write(_file.SafeFileHandle, item, _end);
        _heads[ChainOf(item)] = _end;
        _end += item.Length;
    }

    /// <summary>The last value of a key, or null. Several threads can search at once.</summary>
    public byte[]? Find(ReadOnlySpan<byte> key)
    {
        var hash = SHA256.HashData(key);
        var header = new byte[HeaderBytes];
        for (var at = _heads[ChainOf(hash)]; at != 0;)
        {
            ReadExactly(header, at);
            if (header.AsSpan().StartsWith(hash))
            {
                var value = new byte[BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(LengthAt))];
                ReadExactly(value, at + HeaderBytes);
                return value;
            }
            at = BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(NextAt));
        }
        return null;
    }

    public void Dispose() => _file.Dispose();

    private static uint ChainOf(byte[] hash) => BinaryPrimitives.ReadUInt32LittleEndian(hash) % Chains;

    private void ReadExactly(byte[] into, long at)
    {
        if (RandomAccess.Read(_file.SafeFileHandle, into, at) != into.Length)
        {
            throw new IOException("a temporary file is incomplete");
        }
    }
}
