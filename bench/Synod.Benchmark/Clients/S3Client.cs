using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Clients;

/// <summary>
/// Signed requests for one bucket. It does not hash a body, so that it leaves the processors to the servers.
/// </summary>
internal sealed class S3Client(Target target) : HttpConnection(target, Port.S3), IClient<S3Client>
{
    public const string Region = "us-east-1";
    public const string Bucket = "/bench";

    private const string Unsigned = "UNSIGNED-PAYLOAD";

    private (string Scope, byte[] Key) _signing = ("", []);

    public static Task<S3Client> ConnectAsync(Target target) => Task.FromResult(new S3Client(target));

    public async Task<bool> HasBucketAsync() => (await SignAndSendAsync("HEAD", "", default, [])).Status == 200;

    /// <param name="method">Of HTTP.</param>
    /// <param name="path">
    /// Below the bucket. Its query is in the canonical form: sorted, escaped, and with each <c>=</c>.
    /// </param>
    /// <param name="body">The content.</param>
    /// <param name="headers">With names in lower case.</param>
    public async Task<HttpAnswer> SendAsync(
        string method, string path, ReadOnlyMemory<byte> body = default, params (string Name, string Value)[] headers)
    {
        var answer = await SignAndSendAsync(method, path, body, headers);

        // A copy and the end of an upload can fail after their status has been sent.
        var hasFailed = answer.Status >= 300 || (method != "GET" && answer.Body.Span.IndexOf("<Error>"u8) >= 0);
        return hasFailed ? throw new BenchmarkException($"{method} {path}: {answer.Status} {answer.Text}") : answer;
    }

    private static string Hex(byte[] bytes) => Convert.ToHexStringLower(bytes);

    private Task<HttpAnswer> SignAndSendAsync(
        string method, string path, ReadOnlyMemory<byte> body, (string Name, string Value)[] headers)
    {
        var now = DateTime.UtcNow.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var scope = $"{now[..8]}/{Region}/s3/aws4_request";
        (string Name, string Value)[] signed =
            [("host", Host), ("x-amz-content-sha256", Unsigned), ("x-amz-date", now), .. headers];
        Array.Sort(signed, static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        var names = string.Join(';', signed.Select(static header => header.Name));
        var lines = string.Concat(signed.Select(static header => $"{header.Name}:{header.Value}\n"));
        var parts = path.Split('?');
        var request = $"{method}\n{Bucket}{parts[0]}\n{parts.ElementAtOrDefault(1)}\n{lines}\n{names}\n{Unsigned}";
        var text = $"AWS4-HMAC-SHA256\n{now}\n{scope}\n{Hex(SHA256.HashData(Encoding.ASCII.GetBytes(request)))}";
        var signature = Hex(HMACSHA256.HashData(SigningKey(scope), Encoding.ASCII.GetBytes(text)));
        var authorization = $"authorization: AWS4-HMAC-SHA256 Credential={Target.Cluster.AccessKey.Id}/{scope}, "
            + $"SignedHeaders={names}, Signature={signature}\r\n";
        return RequestAsync(method, Bucket + path, lines.ReplaceLineEndings("\r\n") + authorization, body);
    }

    private byte[] SigningKey(string scope)
    {
        if (_signing.Scope != scope)
        {
            _signing = (scope, scope.Split('/').Aggregate(
                Encoding.ASCII.GetBytes($"AWS4{Target.Cluster.AccessKey.Secret}"),
                static (key, part) => HMACSHA256.HashData(key, Encoding.ASCII.GetBytes(part))));
        }
        return _signing.Key;
    }
}
