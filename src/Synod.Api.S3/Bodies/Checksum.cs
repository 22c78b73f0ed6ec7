using System.Buffers.Binary;
using System.Security.Cryptography;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Bodies;

/// <summary>One of the checksums that clients send as <c>x-amz-checksum-*</c>.</summary>
internal sealed class Checksum : IDisposable
{
    private const string Prefix = "x-amz-checksum-";

    private static readonly ulong[] Crc32 = TablesOf(0xEDB88320);
    private static readonly ulong[] Crc32C = TablesOf(0x82F63B78);
    private static readonly ulong[] Crc64Nvme = TablesOf(0x9A6C9329AC4BC9B5);

    private readonly IncrementalHash? _hash;
    private readonly ulong[] _tables = [];
    private ulong _crc;

    public Checksum(string header)
    {
        Header = header.ToLowerInvariant();
        var name = Header[Prefix.Length..];
        if (name is "sha1" or "sha256" or "sha512" or "md5")
        {
            _hash = IncrementalHash.CreateHash(new HashAlgorithmName(name.ToUpperInvariant()));
            return;
        }
        (_tables, _crc) = name switch
        {
            "crc32" => (Crc32, uint.MaxValue),
            "crc32c" => (Crc32C, uint.MaxValue),
            "crc64nvme" => (Crc64Nvme, ulong.MaxValue),
            _ => throw S3Exception.Unsupported($"the checksum {name}"),
        };
    }

    public string Header { get; }

    public static bool IsHeader(string name) => name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
        && name[Prefix.Length..].ToLowerInvariant() is not ("mode" or "type" or "algorithm");

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_hash is not null)
        {
            _hash.AppendData(bytes);
            return;
        }
        var (crc, t) = (_crc, _tables);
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
        _crc = crc;
    }

    public string ToBase64()
    {
        var crc = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(crc, ~_crc);
        return Convert.ToBase64String(_hash?.GetCurrentHash() ?? (_tables == Crc64Nvme ? crc : crc[sizeof(uint)..]));
    }

    public void Dispose() => _hash?.Dispose();

    /// <summary>
    /// Eight tables for a reflected CRC. Table n has the remainder of a byte that n zero bytes follow.
    /// </summary>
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
}
