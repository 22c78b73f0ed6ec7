using System.Diagnostics;
using Synod.Contracts;
using Synod.Hosting.Load;
using Synod.Hosting.Metrics;

namespace Synod.Hosting.Serving;

/// <summary>How a request has ended, in the same terms for all APIs.</summary>
internal enum RequestResult
{
    /// <summary>The client got its result.</summary>
    Ok,

    /// <summary>The request is invalid, denied or cancelled, or does not fit the data.</summary>
    ClientError,

    /// <summary>The node is overloaded or full, has no quorum, or does not know the outcome.</summary>
    ServerError,
}

/// <summary>Counts of requests. The host adds up all that belong to one API.</summary>
internal interface IRequestCounts
{
    /// <summary>The bytes of requests.</summary>
    long ReceivedBytes { get; }

    /// <summary>The bytes of answers and events.</summary>
    long SentBytes { get; }

    /// <summary>The durations, from <see cref="RequestMetrics.CreateHistogram"/>; null for streams.</summary>
    DurationHistogram? Durations { get; }

    /// <summary>The number of requests with this result.</summary>
    long CountOf(RequestResult result);
}

/// <summary>The requests of one API. Any thread may count, without a lock or an allocation.</summary>
internal sealed class RequestMetrics : IRequestCounts
{
    private readonly long[] _results = new long[(int)RequestResult.ServerError + 1];
    private long _receivedBytes;
    private long _sentBytes;

    /// <inheritdoc/>
    public long ReceivedBytes => Interlocked.Read(ref _receivedBytes);

    /// <inheritdoc/>
    public long SentBytes => Interlocked.Read(ref _sentBytes);

    /// <inheritdoc/>
    public DurationHistogram Durations { get; } = CreateHistogram();

    internal LimitRefusals Refusals { get; set; } = new();

    internal UserRequests Users { get; set; } = new(TimeProvider.System);

    /// <summary>Creates a histogram with the buckets that all APIs share.</summary>
    public static DurationHistogram CreateHistogram() => new(MetricFamily.BucketBounds);

    /// <inheritdoc/>
    public long CountOf(RequestResult result) => Interlocked.Read(ref _results[(int)result]);

    /// <summary>Counts requests that end now.</summary>
    /// <param name="user">The verified name of their user, or empty.</param>
    /// <param name="result">Their result.</param>
    /// <param name="began">The <see cref="Stopwatch.GetTimestamp"/> of their arrival.</param>
    /// <param name="count">Their number.</param>
    public void Ended(string user, RequestResult result, long began, int count = 1)
    {
        if (count > 0)
        {
            Durations.Record(Stopwatch.GetElapsedTime(began), count);
            Interlocked.Add(ref _results[(int)result], count);
            Users.Of(user).AddRequests(count);
        }
    }

    /// <summary>Adds to <see cref="ReceivedBytes"/>.</summary>
    public void Received(string user, long bytes)
    {
        Interlocked.Add(ref _receivedBytes, bytes);
        Users.Of(user).AddReceived(bytes);
    }

    /// <summary>Adds to <see cref="SentBytes"/>.</summary>
    public void Sent(string user, long bytes)
    {
        Interlocked.Add(ref _sentBytes, bytes);
        Users.Of(user).AddSent(bytes);
    }
}
