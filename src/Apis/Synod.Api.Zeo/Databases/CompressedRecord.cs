using System.IO.Compression;

namespace Synod.Api.Zeo.Databases;

/// <summary>Records of clients with zc.zlibstorage, which compress them and put <c>.z</c> in front. No pickle begins so.</summary>
internal static class CompressedRecord
{
    /// <summary>The most bytes of a record after it was decompressed.</summary>
    private const int BytesMax = 256 * 1024 * 1024;

    /// <summary>Returns the pickles of a record. A record that cannot be decompressed is returned as it is.</summary>
    public static ReadOnlyMemory<byte> Open(ReadOnlyMemory<byte> record)
    {
        if (!record.Span.StartsWith(".z"u8))
        {
            return record;
        }
        try
        {
            using var compressed = new ZLibStream(new MemoryStream(record[2..].ToArray()), CompressionMode.Decompress);
            using var content = new MemoryStream();
            Span<byte> part = stackalloc byte[4096];
            while (compressed.Read(part) is > 0 and var count)
            {
                if (content.Length + count > BytesMax)
                {
                    return record;
                }
                content.Write(part[..count]);
            }
            return content.ToArray();
        }
        catch (Exception e) when (e is InvalidDataException or IOException) // A missing dictionary is the second.
        {
            return record; // Its references are not known then, and packing says so.
        }
    }
}
