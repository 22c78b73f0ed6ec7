using System.Globalization;
using Microsoft.Net.Http.Headers;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Signatures;

/// <summary>The signature of a request, from its <c>Authorization</c> header or from a presigned URL.</summary>
internal sealed class SignedRequest
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const string PayloadHeader = "x-amz-content-sha256";
    private const int ExpirySecondsMax = 7 * 24 * 3600;

    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(15);

    private readonly S3Call _call;
    private readonly string? _header;
    private readonly string _scope;
    private readonly string _time;

    /// <summary>Reads the fields, and checks the time.</summary>
    public SignedRequest(S3Call call)
    {
        (_call, _header) = (call, call.Header("authorization"));
        if (_header?.Split(' ')[0] == "Basic")
        {
            throw S3Exception.Request("A password only gets the access keys: curl -u NAME -d '' 'URL/?access-key'.");
        }
        if ((_header?.Split(' ')[0] ?? call.Target["X-Amz-Algorithm"]) != SignatureChain.Algorithm)
        {
            throw _header is null && call.Target["Signature"] is null
                ? S3Exception.NotSigned()
                : S3Exception.Request($"Only Signature Version 4 is supported. Please use {SignatureChain.Algorithm}.");
        }
        _time = ReadTime().ToString(TimeFormat, CultureInfo.InvariantCulture);
        (AccessKey, _scope) = Field("Credential").Split('/') is [.. var key, var day, var region, "s3", "aws4_request"]
            && day == _time[..8]
            ? (string.Join('/', key), $"{day}/{region}/s3/aws4_request")
            : throw Malformed("Credential");
    }

    public string AccessKey { get; }

    /// <summary>Returns null if the request was not signed with this secret.</summary>
    public SignatureChain? Verify(string secret)
    {
        var query = _call.Target.Query.Where(static p => p.Key != "X-Amz-Signature")
            .Select(static p => (Name: Uri.EscapeDataString(p.Key), Value: Uri.EscapeDataString(p.Value)))
            .OrderBy(static p => p.Name, StringComparer.Ordinal).Select(static p => $"{p.Name}={p.Value}");
        var rest = $"{string.Join('&', query)}\n{CanonicalHeaders()}\n{Field("SignedHeaders")}\n{PayloadHash()}";
        var chain = new SignatureChain(secret, _time, _scope);
        // Clients differ in which characters they escape when they send and when they sign.
        string[] paths = [_call.Target.RawPath, RequestTarget.EncodePath(_call.Target.Path)];
        return paths.Any(path => chain.IsRequestSigned($"{_call.Method}\n{path}\n{rest}", Field("Signature")))
            ? chain
            : null;
    }

    /// <summary>Names what a proxy may have changed in a request whose signature does not match.</summary>
    public string DescribeArrival() =>
        Array.Find(Field("SignedHeaders").Split(';'), name => _call.Header(name) is null) is { } missing
            ? $"The signed header {missing} has not arrived, so a proxy may have dropped it."
            : $"The request has arrived for the host {_call.Header("host")}. A proxy must not change the host or path.";

    private static S3Exception Malformed(string field) =>
        new(400, "AuthorizationHeaderMalformed", $"The field {field} of the signature is missing or malformed.");

    private string PayloadHash() => _call.Header(PayloadHeader)
        ?? (_header is null ? "UNSIGNED-PAYLOAD"
        : _call.Http.Request.ContentLength is null or 0 ? SignatureChain.EmptyHash
        : throw S3Exception.Request($"The header {PayloadHeader} is missing."));

    private string CanonicalHeaders()
    {
        var signed = Field("SignedHeaders").Split(';');
        // Otherwise the holder of a presigned put could add x-amz-copy-source, and copy any object of the signer.
        var unsigned = _call.Http.Request.Headers.Keys.Select(static name => name.ToLowerInvariant())
            .Where(static name => name.StartsWith("x-amz-", StringComparison.Ordinal) && name != PayloadHeader)
            .Append("host").Except(signed).FirstOrDefault();
        return unsigned is not null ? throw S3Exception.Denied($"The header {unsigned} is not signed.")
            : signed.Distinct().Count() < signed.Length ? throw Malformed("SignedHeaders")
            : string.Concat(signed.Select(name => $"{name}:{Compact(_call.Header(name) ?? "")}\n"));

        static string Compact(string value) =>
            string.Join(' ', value.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));
    }

    private string Field(string name) => (_header is null
        ? _call.Target["X-Amz-" + name]
        : _header[SignatureChain.Algorithm.Length..].Split(',', StringSplitOptions.TrimEntries)
            .Select(static field => RequestTarget.Split(field, '=')).FirstOrDefault(f => f.Before == name).After)
        ?? throw Malformed(name);

    private DateTimeOffset ReadTime()
    {
        var text = _header is null ? Field("Date") : _call.Header("x-amz-date") ?? _call.Header("date");
        if (!DateTimeOffset.TryParseExact(
                text, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            && !HeaderUtilities.TryParseDate(text, out time))
        {
            throw S3Exception.Denied("The request has no valid date.");
        }
        var age = _call.Now - time;
        if (age < -SkewMax || (_header is not null && age > SkewMax))
        {
            throw new S3Exception(403, "RequestTimeTooSkewed",
                $"The clock of the client differs too much from that of the node, which shows {_call.Now:u}.");
        }
        return _header is not null
            || (S3Call.Number(Field("Expires")) is <= ExpirySecondsMax and var seconds && age.TotalSeconds <= seconds)
            ? time.ToUniversalTime()
            : throw S3Exception.Denied("The URL has expired, or is valid for more than a week.");
    }
}
