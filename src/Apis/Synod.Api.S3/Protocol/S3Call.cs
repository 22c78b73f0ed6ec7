using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.RateLimiting;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Synod.Api.S3.Settings;
using Synod.Api.S3.Signatures;
using Synod.Api.S3.Transfers;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Hosting.Audit;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;
using Synod.KeyValue.Access;
using Synod.Transport.Tls;

namespace Synod.Api.S3.Protocol;

/// <summary>One request with its caller and its answer.</summary>
internal sealed class S3Call(
    HttpContext http, BlobNode store, TransferMemory memory, RateLimiter batches, RequestMetrics metrics,
    TimeProvider time, ILogger log) : IDisposable
{
    /// <summary>Roles grant access to the object <c>b/k</c> as if it were the key <c>s3/b/k</c>.</summary>
    private const string RightsPrefix = "s3/";

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Above the idle timeout, so that an idle upload still gets its error.</summary>
    public static readonly TimeSpan StalledMax = TimeSpan.FromSeconds(70);

    private StallTimer? _stall;
    private CancellationTokenSource? _idle;
    private CancellationTokenRegistration _abort;
    private int _bytesSinceRestart;

    public RequestMetrics Metrics => metrics;

    public HttpContext Http => http;

    public BlobNode Store => store;

    public TimeProvider Time => time;

    public CallBuffers Buffers { get; } = new(memory, time);

    public Catalog Catalog => store.Catalog;

    public DateTimeOffset Now { get; } = time.GetUtcNow();

    public string Method => http.Request.Method;

    /// <summary>The scheme that the client has used. Kestrel does not know of the node's own TLS.</summary>
    public string Scheme =>
        http.Features.Get<TlsConnection>() is not null || Header("x-forwarded-proto") == "https" ? "https" : "http";

    public IHeaderDictionary Answer => http.Response.Headers;

    public RequestTarget Target { get; } =
        RequestTarget.OfRequest(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);

    public Rights Rights { get; set; } = null!;

    /// <summary>Records the actions of the caller. It has a user after a signature or password is verified.</summary>
    public AuditClient Client { get; set; }

    /// <summary>The name in the counts of requests. It is empty for an anonymous caller.</summary>
    public string User => Client.User ?? "";

    /// <summary>What the request concerns beside its target.</summary>
    public AuditObject Subject { get; set; }

    /// <summary>The ACL that the request gives to a bucket or an object; null if it has none.</summary>
    public Grants? Acl { get; set; }

    /// <summary>False for an anonymous caller while authentication is on.</summary>
    public bool IsUser => Rights is { IsUser: true };

    /// <summary>Whether authentication is off.</summary>
    public bool IsUnchecked { get; set; }

    public bool IsSigned => (Header("authorization") ?? Target["X-Amz-Algorithm"] ?? Target["Signature"]) is not null;

    /// <summary>Set if no role of the caller allows the request, so that only the settings of the bucket do.</summary>
    public PublicAccess? Guest { get; set; }

    /// <summary>Verifies the signatures inside the body; null while authentication is off.</summary>
    public SignatureChain? Signatures { get; set; }

    public static long? Number(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    public string? Header(string name) =>
        http.Request.Headers.TryGetValue(name, out var value) ? value.ToString() : null;

    public int Count(string parameter, int otherwise) => Target[parameter] is not { Length: > 0 } text ? otherwise
        : Number(text) is <= int.MaxValue and var number ? (int)number
        : throw S3Exception.Argument($"{parameter} must be a whole number from 0.");

    public string NewId() => store.NewId().ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Whether the caller may use one key, or all keys with a prefix.</summary>
    public bool May(bool write, string bucket, string name, bool isPrefix = false)
    {
        var key = Encoding.UTF8.GetBytes($"{RightsPrefix}{bucket}/{name}");
        byte[] end = isPrefix ? [.. key[..^1], (byte)(key[^1] + 1)] : [];
        return write ? Rights.MayWrite(GrantStore.S3, key, end) : Rights.MayRead(GrantStore.S3, key, end);
    }

    /// <summary>Whether a role of the caller covers any key of a bucket.</summary>
    public bool HasRoleIn(string bucket) =>
        Rights.MayUseAnyWith(GrantStore.S3, Encoding.UTF8.GetBytes($"{RightsPrefix}{bucket}/"));

    /// <summary>Returns null if a role of the caller allows the use.</summary>
    public S3Exception? Refusal(bool write, string bucket, string name, bool isPrefix = false) =>
        May(write, bucket, name, isPrefix) ? null
        : !IsUser ? S3Exception.NotSigned()
        : S3Exception.Denied($"No role of the user may {(write ? "write" : "read")} "
            + $"{RightsPrefix}{RequestTarget.EncodePath($"{bucket}/{name}")}");

    public void Demand(bool write, string bucket, string name, bool isPrefix = false)
    {
        if (Refusal(write, bucket, name, isPrefix) is { } refusal)
        {
            throw refusal;
        }
    }

    /// <summary>The time for a version or an upload that is written now. Lifecycle rules count from it.</summary>
    public ValueTask<DateTimeOffset> StampAsync() => store.CorrectAsync(time.GetUtcNow());

    public async Task<Bucket> BucketAsync(string name) =>
        await Catalog.ReadBucketAsync(name) ?? throw (Target.HasBucketOfHost && name == Target.Bucket
            ? S3Exception.NoSuchBucket(
                $" The host name begins with {name}. Is the bucket in the path? {BucketHosts.Remedy}")
            : S3Exception.NoSuchBucket());

    /// <inheritdoc cref="CallBuffers.ForChunkAsync"/>
    public async ValueTask<TransferBuffer> BufferAsync(int bytes)
    {
        var buffer = await Buffers.ForChunkAsync(bytes, http.RequestAborted);
        if (Buffers.IsLong)
        {
            WatchForStall();
        }
        return buffer;
    }

    /// <summary>
    /// Waits until the node has memory for the records of many keys. Dispose the permit before the answer is sent,
    /// because a slow client would keep it.
    /// </summary>
    public async Task<IDisposable> ReserveBatchAsync() =>
        await batches.AcquireAsync(1, http.RequestAborted) is { IsAcquired: true } permit
            ? permit
            : throw new S3Exception(503, "SlowDown", "Too many listings and deletions wait on this node.");

    /// <summary>
    /// The token for the next read. It ends a stalled upload, which would keep its buffers.
    /// </summary>
    private CancellationToken RestartIdleTimeout()
    {
        if (_idle is null)
        {
            _idle = new CancellationTokenSource(IdleTimeout, time);
            _abort = http.RequestAborted.Register(_idle.Cancel);
        }
        _idle.CancelAfter(IdleTimeout);
        _bytesSinceRestart = 0;
        return _idle.Token;
    }

    /// <summary>Reads from the body of the request, unless the client sends too slowly.</summary>
    public async ValueTask<int> ReadBodyAsync(Memory<byte> buffer)
    {
        _stall?.IsPaused = false;
        var count = await ReadAsync(buffer, _idle?.Token ?? RestartIdleTimeout());
        _bytesSinceRestart += count;
        _stall?.IsPaused = true;
        _stall?.Rule.Moved(count);
        metrics.Received(User, count);
        if (_bytesSinceRestart >= StallRule.ProgressBytesMin)
        {
            RestartIdleTimeout();
        }
        return count;
    }

    /// <summary>Sends a buffer in pieces, because the server keeps a copy of each until it has left.</summary>
    public async ValueTask WriteBodyAsync(TransferBuffer buffer)
    {
        await buffer.LoadAsync();
        await http.Response.StartAsync();
        var body = http.Response.BodyWriter;
        while (buffer.Length > 0)
        {
            var wanted = Math.Min(buffer.Length, TransferMemory.PieceBytes);
            var count = await buffer.TakeAsync(body.GetMemory(wanted)[..wanted]);
            body.Advance(count);
            metrics.Sent(User, count);
            var flush = body.FlushAsync();
            if (!flush.IsCompleted)
            {
                WatchForStall();
            }
            _stall?.IsPaused = false;
            await Buffers.WaitAsync(flush);
            _stall?.IsPaused = true;
            _stall?.Rule.Restart();
        }
    }

    public Task SendAsync(string root, params object?[] content)
    {
        var document = Xml.InNamespace(new XElement(root, content));
        var bytes = Xml.ToBytes(document);
        document.RemoveAll(); // Otherwise one element that the caller holds would keep all others in memory.
        return SendBytesAsync(bytes, Xml.ContentType);
    }

    public void Dispose()
    {
        _stall?.Dispose();
        Buffers.Dispose();
        _abort.Dispose();
        _idle?.Dispose();
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken idle)
    {
        var body = http.Request.BodyReader;
        while (true)
        {
            var read = await Buffers.WaitAsync(BodyReads.ReadAsync(http, idle));
            var part = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, buffer.Length));
            var count = (int)part.Length;
            part.CopyTo(buffer.Span);
            body.AdvanceTo(part.End);
            if (count > 0 || read.IsCompleted)
            {
                return count;
            }
        }
    }

    /// <summary>It is not async, because its argument would then keep a spilled answer in memory.</summary>
    public Task SendBytesAsync(byte[] bytes, string type)
    {
        var answer = Buffers.ForAnswer(bytes, mayRefuse: Method == "GET");
        (http.Response.ContentType, http.Response.ContentLength) = (type, bytes.Length);
        return WriteBodyAsync(answer).AsTask();
    }

    /// <summary>A stalled client gets no error, because its request may have changed something.</summary>
    private void WatchForStall() => _stall ??= new StallTimer(
        new StallRule(() => Buffers.IsBlockingOthers) { StalledMax = StalledMax }, time, Evict)
    {
        IsPaused = true,
    };

    private void Evict()
    {
        log.ClientEvicted(http.Connection.RemoteIpAddress, (int)_stall!.Rule.Stalled.TotalSeconds);
        http.Abort();
    }
}
