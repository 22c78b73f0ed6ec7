using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Synod.Blobs.Chunks;

/// <summary>The address of a chunk: the SHA-256 of its content.</summary>
internal readonly record struct ChunkId(UInt128 High, UInt128 Low)
{
    /// <summary>The length of an address.</summary>
    public const int Bytes = 32;

    /// <summary>The length of every chunk of a blob but the last. It is part of the format on disk.</summary>
    public const int ContentBytesMax = 2 << 20;

    /// <summary>Computes the address of a content.</summary>
    public static ChunkId Of(ReadOnlySpan<byte> content) => Read(SHA256.HashData(content));

    /// <summary>Reads what <see cref="ToBytes"/> returns.</summary>
    public static ChunkId Read(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadUInt128BigEndian(bytes), BinaryPrimitives.ReadUInt128BigEndian(bytes[16..]));

    /// <summary>The bytes of the hash.</summary>
    public byte[] ToBytes()
    {
        var bytes = new byte[Bytes];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, High);
        BinaryPrimitives.WriteUInt128BigEndian(bytes.AsSpan(16), Low);
        return bytes;
    }

    /// <summary>The hash in hexadecimal digits.</summary>
    public override string ToString() => Convert.ToHexStringLower(ToBytes());
}
