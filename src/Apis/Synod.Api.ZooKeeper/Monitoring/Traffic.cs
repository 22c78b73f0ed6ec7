using Synod.ZooKeeper;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>The packets of a member or of a connection. Any thread may count; the tallies are the actor's.</summary>
internal sealed class Traffic(Traffic? total = null)
{
    private long _received;
    private long _sent;

    public long Received => Interlocked.Read(ref _received);

    public long Sent => Interlocked.Read(ref _sent);

    /// <summary>Whole milliseconds from the arrival of a request to its reply.</summary>
    public Tally Latency { get; } = new();

    /// <summary>The lengths of replies and events. Only the total has them.</summary>
    public Tally ReplyBytes { get; } = total?.ReplyBytes ?? new();

    public void CountReceived(int packets)
    {
        Interlocked.Add(ref _received, packets);
        total?.CountReceived(packets);
    }

    public void CountSent(int packets)
    {
        Interlocked.Add(ref _sent, packets);
        total?.CountSent(packets);
    }

    public void CountLatency(long milliseconds, int requests)
    {
        Latency.Add(milliseconds, requests);
        total?.CountLatency(milliseconds, requests);
    }
}
