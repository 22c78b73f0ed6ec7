using System.Security.Cryptography;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Bodies;

/// <summary>One of the checksums that clients send as <c>x-amz-checksum-*</c>.</summary>
internal sealed class Checksum : IDisposable
{
    public const string Prefix = "x-amz-checksum-";

    /// <summary>In XML, a checksum is an element such as <c>ChecksumCRC32</c>.</summary>
    public const string ElementPrefix = "Checksum";

    private readonly IncrementalHash? _hash;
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
        Crc = name switch
        {
            "crc32" => Crc.Crc32,
            "crc32c" => Crc.Crc32C,
            "crc64nvme" => Crc.Crc64Nvme,
            _ => throw S3Exception.Unsupported($"the checksum {Uri.EscapeDataString(name)}"),
        };
    }

    public string Header { get; }

    /// <summary>Null for a hash.</summary>
    public Crc? Crc { get; }

    public static bool IsHeader(string name) => name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
        && name[Prefix.Length..].ToLowerInvariant() is not ("mode" or "type" or "algorithm");

    public static string ElementOf(string header) => ElementPrefix + header[Prefix.Length..].ToUpperInvariant();

    /// <summary>The checksum that a copy or a multipart upload is to get, or null.</summary>
    public static Checksum? Requested(S3Call call) =>
        call.Header(Prefix + "algorithm") is { Length: > 0 } algorithm ? new(Prefix + algorithm) : null;

    /// <summary>Whether a header has the digest of an empty body.</summary>
    public static bool IsOfNothing(string header, string? value)
    {
        using var empty = new Checksum(header);
        return empty.ToBase64() == value;
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _hash?.AppendData(bytes);
        _crc = Crc?.Append(_crc, bytes) ?? 0;
    }

    public string ToBase64() => Convert.ToBase64String(_hash?.GetCurrentHash() ?? Crc!.ToBytes(_crc));

    public void Dispose() => _hash?.Dispose();
}
