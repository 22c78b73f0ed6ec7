using System.Buffers.Binary;
using Synod.Contracts.Messages;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Import;

/// <summary>Reads the fields of a snapshot or log of ZooKeeper, and sums up their bytes.</summary>
internal sealed class JuteStream(Stream stream)
{
    /// <summary>Far above ZooKeeper's default limit, which operators can raise.</summary>
    private const int BufferBytesMax = 256 << 20;

    private const int FileVersion = 2;
    private const uint AdlerModulus = 65521;

    /// <summary>The Adler-32 of all bytes so far.</summary>
    public uint Checksum { get; private set; } = 1;

    public static uint Adler32(ReadOnlySpan<byte> bytes, uint before = 1)
    {
        var (low, high) = (before & ushort.MaxValue, before >> 16);
        foreach (var each in bytes)
        {
            low = (low + each) % AdlerModulus;
            high = (high + low) % AdlerModulus;
        }
        return (high << 16) | low;
    }

    public void RequireHeader(ReadOnlySpan<byte> magic)
    {
        if (!Fill(stackalloc byte[sizeof(int)]).SequenceEqual(magic) || Int() != FileVersion)
        {
            throw new InvalidDataException("it does not begin like a file of ZooKeeper");
        }
        Long();
    }

    /// <summary>Reads the rest, and returns whether it has only zeros.</summary>
    public bool IsRestZero()
    {
        Span<byte> bytes = stackalloc byte[4096];
        for (int count; (count = stream.Read(bytes)) > 0;)
        {
            if (bytes[..count].ContainsAnyExcept((byte)0))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Like <see cref="Long"/>, but the bytes after the end of the file are zeros.</summary>
    public long LongOrZero()
    {
        Span<byte> bytes = [0, 0, 0, 0, 0, 0, 0, 0];
        stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        return BinaryPrimitives.ReadInt64BigEndian(bytes);
    }

    public byte Byte() => Fill(stackalloc byte[1])[0];

    public int Int() => BinaryPrimitives.ReadInt32BigEndian(Fill(stackalloc byte[sizeof(int)]));

    public long Long() => BinaryPrimitives.ReadInt64BigEndian(Fill(stackalloc byte[sizeof(long)]));

    public byte[]? Buffer()
    {
        var (length, bytes) = (Int(), Array.Empty<byte>());
        if (length is < -1 or > BufferBytesMax)
        {
            throw new InvalidDataException($"a field states a length of {length} bytes");
        }
        // The array grows with the bytes that the file really has.
        for (var filled = 0; filled < length; filled = bytes.Length)
        {
            Array.Resize(ref bytes, Math.Min(length, (2 * filled) + Frames.BytesMax));
            Fill(bytes.AsSpan(filled));
        }
        return length == -1 ? null : bytes;
    }

    public byte[] Acl()
    {
        var (acl, count) = (new ByteWriter(64), Int());
        for (acl.Int(count); count > 0; count--)
        {
            acl.Int(Int());
            acl.Buffer(Buffer());
            acl.Buffer(Buffer());
        }
        return acl.Length == sizeof(int) ? Acls.Open : acl.Span.ToArray(); // ZooKeeper allows all with an empty list.
    }

    private Span<byte> Fill(Span<byte> bytes)
    {
        stream.ReadExactly(bytes);
        Checksum = Adler32(bytes, Checksum);
        return bytes;
    }
}
