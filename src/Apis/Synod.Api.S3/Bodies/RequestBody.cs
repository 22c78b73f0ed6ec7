using System.Security.Cryptography;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Bodies;

/// <summary>The body of a request, checked against every digest that the client has sent.</summary>
internal sealed class RequestBody : ContentSource
{
    private readonly S3Call _call;
    private readonly string? _payload;
    private readonly string? _expectedETag;
    private readonly StreamedPayload? _streamed;
    private readonly IncrementalHash? _sha256;

    public RequestBody(S3Call call, bool checksumIsOfBody = true)
    {
        (_call, _payload) = (call, call.Header("x-amz-content-sha256"));
        if (_payload?.StartsWith("STREAMING-", StringComparison.Ordinal) == true)
        {
            _streamed = new(call, _payload == "STREAMING-UNSIGNED-PAYLOAD-TRAILER" ? null : call.Signatures);
        }
        else if (_payload is not (null or "UNSIGNED-PAYLOAD"))
        {
            _sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        }
        else if (call.Header("x-amz-decoded-content-length") is not null
            && call.Header("content-encoding")?.Contains("aws-chunked", StringComparison.Ordinal) == true)
        {
            _streamed = new(call, null); // A client that does not sign announces its pieces only in this way.
        }
        Length = S3Call.Number(call.Header(_streamed is null ? "content-length" : "x-amz-decoded-content-length"))
            ?? throw new S3Exception(411, "MissingContentLength", "The request does not state its length.");
        if (call.Header("x-amz-decoded-content-length") is { } decoded && S3Call.Number(decoded) != Length)
        {
            throw S3Exception.IncompleteBody();
        }
        if (call.Header("content-md5") is { } text)
        {
            var md5 = new byte[MD5.HashSizeInBytes];
            _expectedETag = Convert.TryFromBase64String(text, md5, out var count) && count == md5.Length
                ? Convert.ToHexStringLower(md5)
                : throw new S3Exception(400, "InvalidDigest", "Content-MD5 must be 16 bytes in Base64.");
        }
        var names = call.Http.Request.Headers.Keys.Append(call.Header("x-amz-trailer") ?? "");
        Checksum = names.Where(Checksum.IsHeader).Distinct(StringComparer.OrdinalIgnoreCase).ToList() switch
        {
            [_, _, ..] => throw S3Exception.Request("A request can have only one checksum x-amz-checksum-*."),
            [var name] when checksumIsOfBody => new(name),
            [] when checksumIsOfBody && call.Header("x-amz-sdk-checksum-algorithm") is { Length: > 0 } =>
                throw S3Exception.Request(
                    "x-amz-sdk-checksum-algorithm needs a checksum in a header or in the trailer."),
            _ => null,
        };
    }

    public override async Task FinishAsync()
    {
        var trailer = _streamed is null ? null : await _streamed.FinishAsync(Checksum?.Header);
        if (_sha256 is not null
            && !Convert.ToHexString(_sha256.GetCurrentHash()).Equals(_payload, StringComparison.OrdinalIgnoreCase))
        {
            throw new S3Exception(400, "XAmzContentSHA256Mismatch", "The body does not match its SHA-256.");
        }
        if ((_expectedETag is not null && _expectedETag != ETag) || (Checksum is not null && !IsStated(Checksum)))
        {
            throw new S3Exception(400, "BadDigest", "The body does not match its checksum.");
        }

        bool IsStated(Checksum checksum) => _call.Header(checksum.Header) is var header
            && checksum.ToBase64() == (trailer ?? header) && checksum.ToBase64() == (header ?? trailer);
    }

    /// <summary>Confirms the stored content to the client.</summary>
    public void WriteDigests()
    {
        _call.Answer.ETag = Xml.Quote(ETag);
        foreach (var (name, value) in Checksums)
        {
            _call.Answer[name] = value;
        }
    }

    public override void Dispose()
    {
        _streamed?.Dispose();
        _sha256?.Dispose();
        base.Dispose();
    }

    protected override async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        var count = _streamed is null
            ? await _call.ReadBodyAsync(buffer)
            : await _streamed.ReadAsync(buffer);
        _sha256?.AppendData(buffer.Span[..count]);
        return count > 0 ? count : throw S3Exception.IncompleteBody();
    }
}
