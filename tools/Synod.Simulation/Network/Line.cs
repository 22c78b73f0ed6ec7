using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Simulation.Network;

/// <summary>
/// The capacity of one direction between two machines. Each lane has a queue with the limit of the real transport.
/// Lanes with waiting bytes share the rate equally, as TCP connections do.
/// </summary>
internal sealed class Line
{
    public static readonly PeerLinkOptions Limits =
        new DefaultLimits { Self = default, ClusterId = 0, Incarnation = 0, Identity = default };

    /// <summary>By lane: when its queue is empty.</summary>
    private readonly Instant[] _busyUntil = new Instant[(int)PeerLane.Bulk + 1];

    /// <summary>The rate; 0 if it has no limit.</summary>
    public long BytesPerSecond { get; set; }

    /// <summary>If it is set, the other lanes have no limit.</summary>
    public PeerLane? OnlyLane { get; set; }

    /// <summary>All bytes that were queued.</summary>
    public long Bytes { get; private set; }

    /// <summary>Queues a frame. Returns the time until its last byte has left, or null if the queue is full.</summary>
    public TimeSpan? TryEnqueue(Instant now, PeerLane lane, int length)
    {
        if (BytesPerSecond == 0 || lane != (OnlyLane ?? lane))
        {
            Bytes += length;
            return TimeSpan.Zero;
        }
        var start = _busyUntil[(int)lane] > now ? _busyUntil[(int)lane] : now;
        if ((start - now).TotalSeconds * BytesPerSecond >= Limits.SendBytesMax(lane))
        {
            return null;
        }
        var alone = TimeSpan.FromSeconds((double)length / BytesPerSecond);
        var end = start + alone;
        for (var other = 0; other < _busyUntil.Length; other++)
        {
            if (other != (int)lane && _busyUntil[other] > start)
            {
                // The arrivals of the other lane are fixed already, so its next frames bear this delay.
                var shared = _busyUntil[other] - start < alone ? _busyUntil[other] - start : alone;
                (end, _busyUntil[other]) = (end + shared, _busyUntil[other] + shared);
            }
        }
        (_busyUntil[(int)lane], Bytes) = (end, Bytes + length);
        return end - now;
    }

    /// <summary>A new connection has an empty queue.</summary>
    public void Clear(PeerLane lane) => _busyUntil[(int)lane] = default;

    private sealed record DefaultLimits : PeerLinkOptions;
}
