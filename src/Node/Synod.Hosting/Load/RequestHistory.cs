namespace Synod.Hosting.Load;

/// <summary>A number of requests with their bytes.</summary>
internal readonly record struct Traffic(long Requests, long ReceivedBytes, long SentBytes)
{
    public static Traffic operator +(Traffic one, Traffic other) =>
        new(one.Requests + other.Requests, one.ReceivedBytes + other.ReceivedBytes, one.SentBytes + other.SentBytes);

    public static Traffic operator -(Traffic one, Traffic other) =>
        new(one.Requests - other.Requests, one.ReceivedBytes - other.ReceivedBytes, one.SentBytes - other.SentBytes);

    public Traffic Times(double factor) => new(
        (long)Math.Round(Requests * factor), (long)Math.Round(ReceivedBytes * factor),
        (long)Math.Round(SentBytes * factor));
}

/// <summary>
/// The requests of one user through one API. A request only adds to a total, without a lock or a clock. The recent ones
/// follow from samples of that total, which need the lock of the owner.
/// </summary>
/// <param name="began">The time before its first request.</param>
internal sealed class RequestHistory(TimeSpan began)
{
    public const int SecondsMax = 900;

    public static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Kept = TimeSpan.FromSeconds(SecondsMax);

    /// <summary>Oldest first. Only that one can be older than <see cref="Kept"/>.</summary>
    private readonly List<(TimeSpan At, Traffic Total)> _samples = [(began, default)];

    private long _requests;
    private long _receivedBytes;
    private long _sentBytes;

    /// <summary>Whether the metrics name the user.</summary>
    public bool HasLabel { get; init; }

    public Traffic Total =>
        new(Interlocked.Read(ref _requests), Interlocked.Read(ref _receivedBytes), Interlocked.Read(ref _sentBytes));

    public void AddRequests(int count) => Interlocked.Add(ref _requests, count);

    public void AddReceived(long bytes) => Interlocked.Add(ref _receivedBytes, bytes);

    public void AddSent(long bytes) => Interlocked.Add(ref _sentBytes, bytes);

    public void Sample(TimeSpan now)
    {
        _samples.Add((now, Total));
        while (_samples[1].At <= now - Kept)
        {
            _samples.RemoveAt(0);
        }
    }

    /// <summary>Whether no question can reach back to its last request.</summary>
    public bool IsIdle(TimeSpan now) => _samples[0].At <= now - Kept && _samples[0].Total == Total;

    /// <summary>The traffic after a moment. Between two samples, it is taken to be even.</summary>
    public Traffic Since(TimeSpan start, TimeSpan now)
    {
        var total = Total;
        var index = _samples.FindLastIndex(sample => sample.At <= start);
        if (index < 0)
        {
            return total - _samples[0].Total;
        }
        var before = _samples[index];
        var after = index + 1 < _samples.Count ? _samples[index + 1] : (At: now, Total: total);
        return total - before.Total - (after.Total - before.Total).Times((start - before.At) / (after.At - before.At));
    }
}
