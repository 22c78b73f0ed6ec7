using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Node.Flow;

/// <summary>
/// Limits the bytes of one lane that the peer has not confirmed. The window is what the link delivers in a little more
/// than a round trip. More bytes would only wait in the queues of the network, where they delay the other lanes.
/// </summary>
internal sealed class SendWindow(PeerLane lane)
{
    private const int PieceBytesMin = 16 << 10;
    private const int PieceBytesMax = 256 << 10;
    private const long BytesMin = 4 * PieceBytesMin;
    private const long BytesMax = 64 << 20;

    /// <summary>The first measurement includes the start of the peer, so it does not count alone.</summary>
    private const int MeasurementsMin = 2;

    private static readonly TimeSpan MeasureEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RateHoldsFor = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RoundTripRise = TimeSpan.FromMilliseconds(5);

    /// <summary>An offset that the peer must confirm, and the last confirmation before it was sent.</summary>
    private readonly record struct Mark(long Offset, Instant QueuedAt, Instant SentAt, long From, Instant FromAt);

    private readonly Queue<Mark> _marks = new();
    private long _bytes = BytesMin;

    /// <summary>
    /// The window that the last confirmation alone would justify. It limits one frame, because neither end sees
    /// progress within a frame. A link that has slowed down would otherwise look blocked until the window has shrunk.
    /// </summary>
    private long _frameBytes = BytesMin;
    private long _marked;
    private long _confirmed;
    private Instant _measureAt;
    private int _measurements;
    private TimeSpan _shortestTrip;

    /// <summary>The offset after the last byte. It continues across connections, so no old report counts.</summary>
    public long Sent { get; private set; }

    public long Unconfirmed => Sent - _confirmed;

    public Instant ConfirmedAt { get; private set; }

    /// <summary>Since when the oldest marked bytes wait; null if the peer has confirmed all marks.</summary>
    public Instant? WaitingSince => _marks.TryPeek(out var oldest) ? oldest.QueuedAt : null;

    /// <summary>The round trip while the queues are empty.</summary>
    public TimeSpan RoundTrip => _measurements < MeasurementsMin ? TimeSpan.Zero : _shortestTrip;

    /// <summary>How long the last confirmed bytes have waited in the network, where the other lanes wait too.</summary>
    public TimeSpan NetworkQueue { get; private set; }

    /// <summary>The bytes from one mark to the next.</summary>
    public int PieceBytes => (int)Math.Clamp(_frameBytes / 8, PieceBytesMin, PieceBytesMax);

    /// <summary>The bytes that may be sent now, in one frame.</summary>
    public long Room =>
        Unconfirmed < _bytes || _marks.Count == 0 ? Math.Clamp(_bytes - Unconfirmed, PieceBytes, _frameBytes) : 0;

    /// <summary>The bulk lane bears less delay, so its window shrinks first when both lanes fill the link.</summary>
    private TimeSpan TripMax => lane == PeerLane.Bulk
        ? (_shortestTrip * 1.25) + TimeSpan.FromMilliseconds(40)
        : (_shortestTrip * 2) + TimeSpan.FromMilliseconds(100);

    /// <summary>Counts a whole frame. Returns whether a mark must follow it.</summary>
    public bool AddFrame(Instant now, Instant queuedAt, int bytes)
    {
        Sent += bytes;
        var isMarked = Sent - _marked >= PieceBytes
            || (_marks.Count == 0 && (now >= _measureAt || MayHaveSlowed(now)));
        if (isMarked)
        {
            AddPiece(now, queuedAt, 0);
        }
        return isMarked;
    }

    /// <summary>Counts a mark that measures the round trip of a new connection. Returns whether one is due.</summary>
    public bool TryAddProbe(Instant now)
    {
        var isDue = _measurements < MeasurementsMin && _marks.Count == 0;
        if (isDue)
        {
            AddPiece(now, now, 1); // With an offset of its own, so that no earlier report confirms it.
        }
        return isDue;
    }

    /// <summary>Counts a piece, which is its own mark.</summary>
    public void AddPiece(Instant now, Instant queuedAt, int bytes)
    {
        _marked = Sent += bytes;
        _marks.Enqueue(new Mark(Sent, queuedAt, now, _confirmed, ConfirmedAt));
    }

    /// <summary>Takes the offset that the peer has reached.</summary>
    /// <returns>How much longer than a round trip the confirmed bytes have needed; zero if there are none.</returns>
    public TimeSpan Confirm(Instant now, long offset)
    {
        Mark? last = null;
        var waitingSince = WaitingSince;
        while (offset <= Sent && _marks.TryPeek(out var next) && next.Offset <= offset)
        {
            last = _marks.Dequeue();
        }
        if (last is not { } mark)
        {
            return TimeSpan.Zero;
        }
        (_confirmed, ConfirmedAt) = (mark.Offset, now);
        var trip = now - mark.SentAt;
        _shortestTrip = _measurements == 0 || trip < _shortestTrip ? trip : _shortestTrip;
        NetworkQueue = trip - _shortestTrip;
        _measurements = Math.Min(_measurements + 1, MeasurementsMin);
        _measureAt = _measurements < MeasurementsMin ? now : now + MeasureEvery;
        Resize(mark.Offset - mark.From, trip, now - mark.FromAt);
        return now - waitingSince.GetValueOrDefault() - _shortestTrip;
    }

    /// <summary>A connection has ended or begun. The next one can take another route.</summary>
    public void Reset()
    {
        _marks.Clear();
        (_bytes, _marked, _confirmed, _measurements, _measureAt) = (BytesMin, Sent, Sent, 0, default);
        _frameBytes = BytesMin;
    }

    /// <summary>
    /// A window that has grown on a quick link has few marks. If that link slows down, unmarked frames would wait
    /// unnoticed, and the stores would repeat them.
    /// </summary>
    private bool MayHaveSlowed(Instant now) =>
        PieceBytes > BytesMin && Sent - _marked >= PieceBytesMin && now - ConfirmedAt >= RateHoldsFor;

    private void Resize(long delivered, TimeSpan trip, TimeSpan deliveredIn)
    {
        if (trip <= TripMax)
        {
            // A sender that has little to send does not show what the link can do, so the window never shrinks here.
            _bytes = Math.Max(_bytes, BytesInTripMax(deliveredIn));
        }
        else if (_bytes > BytesMin)
        {
            // In small steps, because one lost packet delays a whole window.
            _bytes = Math.Clamp(BytesInTripMax(trip), Math.Max(BytesMin, _bytes - (_bytes / 8)), _bytes);
        }
        else
        {
            // The route has changed, or other traffic fills it. Otherwise this lane would starve.
            _shortestTrip += RoundTripRise;
        }
        _frameBytes = trip <= TripMax ? _bytes : Math.Clamp(BytesInTripMax(trip), BytesMin, _bytes);

        long BytesInTripMax(TimeSpan time) =>
            (long)Math.Min(BytesMax, (double)delivered * TripMax.Ticks / Math.Max(1, time.Ticks));
    }
}
