using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Metrics;
using Synod.Api.Etcd.Protocol;
using Synod.Contracts;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A method of a gRPC service.</summary>
internal abstract class GrpcMethod(string service, string name, string type = GrpcMethod.Unary)
{
    /// <summary>The <see cref="Type"/> of a method with one request and one answer.</summary>
    public const string Unary = "unary";

    /// <summary>The <see cref="Type"/> of a method with one request and many answers.</summary>
    public const string ServerStream = "server_stream";

    /// <summary>The <see cref="Type"/> of a method with many requests and many answers.</summary>
    public const string BidirectionalStream = "bidi_stream";

    /// <summary>Upper bounds of the buckets of <see cref="Latency"/>, in seconds.</summary>
    private static readonly double[] s_latencyBounds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly long[] _endings = new long[(int)GrpcCode.Unauthenticated + 1];
    private long _started;

    /// <summary>The name of the service with its package.</summary>
    public string Service => service;

    /// <summary>The name of the method.</summary>
    public string Name => name;

    /// <summary>The type of the method in gRPC's metrics.</summary>
    public string Type => type;

    /// <summary>The path of requests.</summary>
    public string Path { get; } = $"/{service}/{name}";

    /// <summary>Which callers may call the method.</summary>
    public Audience Audience { get; } = CallAdmission.AudienceOf(service, name);

    /// <summary>Whether calls may stay open until other clients do something.</summary>
    public virtual bool WaitsForOthers => false;

    /// <summary>The number of calls since the start.</summary>
    public long Started => Interlocked.Read(ref _started);

    /// <summary>The number of open calls.</summary>
    public long Running => Started - EndingsTotal;

    private long EndingsTotal
    {
        get
        {
            var total = 0L;
            for (var i = 0; i < _endings.Length; i++)
            {
                total += Interlocked.Read(ref _endings[i]);
            }
            return total;
        }
    }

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
    public DurationHistogram Latency { get; } = new(s_latencyBounds);

    /// <summary>Messages from clients.</summary>
    public MessageMeter Received { get; } = new();

    /// <summary>Messages to clients.</summary>
    public MessageMeter Sent { get; } = new();

    /// <summary>Counts the end of a call.</summary>
    public void CountEnd(GrpcCode code, TimeSpan took)
    {
        Latency.Record(took);
        Interlocked.Increment(ref _endings[(int)code]);
    }

    /// <summary>The number of calls that ended with this code.</summary>
    public long Endings(GrpcCode code) => Interlocked.Read(ref _endings[(int)code]);
}
