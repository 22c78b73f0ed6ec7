using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Synod.Fuzz.Clients;

/// <summary>Signs requests with Signature Version 4, so that changed ones still reach the operations.</summary>
internal sealed partial class S3Signer(string secret)
{
    /// <summary>Stands for the correct signature: in the header, in the query, and in a streamed body.</summary>
    public const string Placeholder = "$SIG";

    public const string Time = "20300102T030405Z";
    public const string Scope = "20300102/x/s3/aws4_request";

    private const string Algorithm = "AWS4-HMAC-SHA256";
    private const string PayloadHeader = "x-amz-content-sha256";

    private readonly byte[] _key = Scope.Split('/').Aggregate(
        Encoding.ASCII.GetBytes("AWS4" + secret),
        static (key, part) => HMACSHA256.HashData(key, Encoding.ASCII.GetBytes(part)));

    [GeneratedRegex("SignedHeaders=([^,&]*)")]
    private static partial Regex SignedHeaders { get; }

    [GeneratedRegex(@"([0-9a-f]{1,4});chunk-signature=\$SIG\r\n|([^\n]*)\r\nx-amz-trailer-signature:\$SIG")]
    private static partial Regex SignedPiece { get; }

    /// <summary>Replaces the placeholders. A request without a signature gets one over all its headers.</summary>
    public S3Request Sign(S3Request request)
    {
        if (request["authorization"] is null && !request.Target.Contains("X-Amz-Algorithm", StringComparison.Ordinal))
        {
            List<(string Name, string Value)> headers = [.. request.Headers, ("x-amz-date", Time)];
            headers.AddRange(request[PayloadHeader] is null ? [(PayloadHeader, "UNSIGNED-PAYLOAD")] : []);
            var names = string.Join(';', headers.Select(static header => header.Name)
                .Distinct().Order(StringComparer.Ordinal));
            headers.Add((
                "authorization", $"{Algorithm} Credential=root/{Scope},SignedHeaders={names},Signature={Placeholder}"));
            request = request with { Headers = headers };
        }
        var signature = SignatureOf("", HashOf(Encoding.UTF8.GetBytes(Canonical(request))));
        return new S3Request(
            request.Method, Signed(request.Target),
            [.. request.Headers.Select(header => (header.Name, Signed(header.Value)))],
            SignBody(request.Body, signature));

        string Signed(string text) => text.Replace(Placeholder, signature, StringComparison.Ordinal);
    }

    private static string Canonical(S3Request request)
    {
        var target = request.Target.Split('?', 2);
        var query = target.ElementAtOrDefault(1)?.Replace('+', ' ')
            .Split('&', StringSplitOptions.RemoveEmptyEntries) ?? [];
        var parameters = query.Select(static parameter => parameter.Split('=', 2).Append("")
                .Select(static text => Uri.EscapeDataString(Uri.UnescapeDataString(text))).ToArray())
            .Where(static pair => pair[0] != "X-Amz-Signature").OrderBy(static pair => pair[0], StringComparer.Ordinal)
            .Select(static pair => $"{pair[0]}={pair[1]}");
        var names = SignedHeaders.Match(request["authorization"] ?? request.Target).Groups[1].Value;
        var headers = from name in names.Split(';')
                      let words = request[name]?.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
                      select $"{name}:{string.Join(' ', words ?? [])}\n";
        return string.Join(
            '\n', request.Method, target[0], string.Join('&', parameters), string.Concat(headers), names,
            request[PayloadHeader] ?? "UNSIGNED-PAYLOAD");
    }

    private static string HashOf(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private byte[] SignBody(byte[] body, string previous) =>
        Encoding.Latin1.GetBytes(SignedPiece.Replace(Encoding.Latin1.GetString(body), match =>
        {
            var rest = body.AsSpan(match.Index + match.Length);
            previous = match.Groups[1] is { Success: true, Value: var length }
                ? SignatureOf("-PAYLOAD", $"{previous}\n{HashOf([])}\n" + HashOf(
                    rest[..Math.Min(rest.Length, Convert.ToInt32(length, 16))]))
                : SignatureOf(
                    "-TRAILER", $"{previous}\n{HashOf(Encoding.Latin1.GetBytes(match.Groups[2].Value + "\n"))}");
            return match.Value.Replace(Placeholder, previous, StringComparison.Ordinal);
        }));

    private string SignatureOf(string kind, string content) => Convert.ToHexStringLower(
        HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes($"{Algorithm}{kind}\n{Time}\n{Scope}\n{content}")));
}
