using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Metrics;
using Synod.Api.Etcd.Protocol;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Parses a request. It returns null if the request is refused.</summary>
/// <param name="message">The request; valid only until this method returns.</param>
/// <param name="answer">The buffer for the frame of the answer.</param>
/// <param name="refusal">The status if the request is refused.</param>
internal delegate T? ParseRequest<out T>(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal);

/// <summary>A method of a gRPC service.</summary>
internal abstract class GrpcMethod(GrpcService service, string name, string type) : IRequestCounts
{
    /// <summary>The <see cref="Type"/> of a method with one request and one answer.</summary>
    public const string Unary = "unary";

    /// <summary>The <see cref="Type"/> of a method with one request and many answers.</summary>
    public const string ServerStream = "server_stream";

    /// <summary>The <see cref="Type"/> of a method with many requests and many answers.</summary>
    public const string BidirectionalStream = "bidi_stream";

    private readonly long[] _endings = new long[(int)GrpcCode.Unauthenticated + 1];
    private long _started;

    public GrpcService Service { get; } = service;

    /// <summary>The name of the method.</summary>
    public string Name => name;

    /// <summary>The type of the method in gRPC's metrics.</summary>
    public string Type => type;

    /// <summary>The path of requests.</summary>
    public string Path { get; } = $"/{service.Name}/{name}";

    /// <summary>Which callers may call the method.</summary>
    public Audience Audience { get; } = CallAdmission.AudienceOf(service.Name, name);

    /// <summary>Whether calls may stay open until other clients do something.</summary>
    public bool WaitsForOthers { get; init; }

    /// <summary>The number of calls since the start.</summary>
    public long Started => Interlocked.Read(ref _started);

    /// <summary>The number of open calls.</summary>
    public long Running => Started - Enum.GetValues<GrpcCode>().Sum(Endings);

    long IRequestCounts.ReceivedBytes => Received.Bytes;

    long IRequestCounts.SentBytes => Sent.Bytes;

    DurationHistogram? IRequestCounts.Durations => type == Unary && !WaitsForOthers ? Latency : null;

    /// <summary>Serves a call and sends its status to the client. The returned status is only for metrics.</summary>
    public abstract ValueTask<GrpcStatus> ServeAsync(HttpContext http, ApiContext context);

    /// <summary>Returns the status of a call that threw an exception. The exception is logged if it is a bug.</summary>
    public GrpcStatus StatusAfter(Exception exception, ILogger logger)
    {
        if (exception is AnswerTooLargeException or OutOfMemoryException)
        {
            return EtcdErrors.AnswerTooLarge;
        }
        ApiLog.CallFailed(logger, Path, exception);
        return new GrpcStatus(GrpcCode.Internal, "etcdserver: internal error");
    }

    /// <summary>Counts a new call.</summary>
    public void CountStart() => Interlocked.Increment(ref _started);

    /// <summary>The durations of calls.</summary>
    public DurationHistogram Latency { get; } = RequestMetrics.CreateHistogram();

    /// <summary>Messages from clients.</summary>
    public MessageMeter Received { get; } = new();

    /// <summary>Messages to clients.</summary>
    public MessageMeter Sent { get; } = new();

    /// <summary>Counts a message from a client. For its user, each message of a stream is a request.</summary>
    public void CountReceived(Caller caller, long bytes)
    {
        Received.Count(bytes);
        var user = Service.Users.Of(caller.Name);
        user.AddRequests(1);
        user.AddReceived(bytes);
    }

    /// <summary>Counts a message to a client.</summary>
    public void CountSent(Caller caller, long bytes)
    {
        Sent.Count(bytes);
        Service.Users.Of(caller.Name).AddSent(bytes);
    }

    /// <summary>Counts the end of a call.</summary>
    public void CountEnd(GrpcStatus status, TimeSpan took)
    {
        Latency.Record(took);
        Interlocked.Increment(ref _endings[(int)status.Code]);
        if (!status.IsOk && StoreErrors.IsAtLimit(status))
        {
            Service.Refusals.Add(status.Message);
        }
    }

    /// <summary>The number of calls that ended with this code.</summary>
    public long Endings(GrpcCode code) => Interlocked.Read(ref _endings[(int)code]);

    long IRequestCounts.CountOf(RequestResult result) =>
        Enum.GetValues<GrpcCode>().Where(code => ResultOf(code) == result).Sum(Endings);

    /// <summary>Ends a call before its first message.</summary>
    protected static GrpcStatus Refuse(HttpContext http, GrpcStatus status)
    {
        GrpcResponse.End(http.Response, status, bodyBegun: false);
        return status;
    }

    /// <summary>Reads the only request of a call.</summary>
    /// <returns>The request, or null and the reason for its refusal.</returns>
    protected async ValueTask<(T? Request, GrpcStatus Refusal)> ReadRequestAsync<T>(
        HttpContext http, ApiContext context, ParseRequest<T> parse, CancellationToken ends)
        where T : class
    {
        var (reader, incoming, bytesMax) = (http.Request.BodyReader, context.Incoming, Service.Options.MessageBytesMax);
        while (true)
        {
            var read = await reader.ReadAsync(ends).ConfigureAwait(false);
            var buffer = read.Buffer;
            var verdict = GrpcFrame.TryTake(ref buffer, bytesMax, out var message, out var length, incoming.IsGzip);
            var needsMore = verdict == FrameVerdict.Incomplete && !read.IsCompleted;
            if (needsMore && incoming.TryHold(buffer.Length))
            {
                reader.AdvanceTo(buffer.Start, buffer.End);
                continue;
            }
            var result = verdict == FrameVerdict.Message ? Parse(message, context, parse)
                : (null, needsMore ? EtcdErrors.TooManyRequests : GrpcFrame.Refusal(verdict, length, bytesMax));
            reader.AdvanceTo(buffer.End);
            incoming.Release();
            return result;
        }
    }

    /// <summary>Counts and parses a complete request.</summary>
    protected (T? Request, GrpcStatus Refusal) Parse<T>(
        in ReadOnlySequence<byte> message, ApiContext context, ParseRequest<T> parse)
    {
        CountReceived(context.Caller, message.Length);
        var flat = message.IsSingleSegment ? null : new PooledBuffer();
        if (flat is not null)
        {
            message.CopyTo(flat.Append((int)message.Length));
        }
        var request = parse(flat is null ? message.FirstSpan : flat.Written, context.Answer, out var refusal);
        flat?.Return();
        return (request, refusal);
    }

    private static RequestResult ResultOf(GrpcCode code) => code switch
    {
        GrpcCode.Ok => RequestResult.Ok,
        GrpcCode.Unavailable or GrpcCode.ResourceExhausted or GrpcCode.DeadlineExceeded or GrpcCode.Internal
            or GrpcCode.DataLoss => RequestResult.ServerError,
        _ => RequestResult.ClientError,
    };
}
