namespace Synod.Transport.ZeroMq.Links;

/// <summary>
/// Limits the frames of one lane that wait for the owner. The peer may send only what it has credit for, so a slow
/// owner never stops the socket, which other lanes share. The counters belong to the lane and not to the session, so
/// that a peer cannot exceed the limit by reconnecting.
/// </summary>
internal sealed class ReceiveCredit(int framesMax, long bytesMax)
{
    /// <summary>New credit is sent when the limit divided by this number has become free.</summary>
    private const int GrantParts = 4;

    private long _framesIn;
    private long _bytesIn;
    private long _framesTaken;
    private long _bytesTaken;
    private long _framesGranted;
    private long _bytesGranted;

    /// <summary>The frames that the lane had received when its current session began.</summary>
    private long _framesBefore;
    private long _bytesBefore;

    /// <summary>Whether the peer should get new credit although there is no frame to send.</summary>
    public bool IsDue =>
        IsPart(FramesNow - Volatile.Read(ref _framesGranted), framesMax)
        || IsPart(BytesNow - Volatile.Read(ref _bytesGranted), bytesMax);

    private long FramesNow => Volatile.Read(ref _framesTaken) + framesMax;

    private long BytesNow => Volatile.Read(ref _bytesTaken) + bytesMax;

    /// <summary>Begins to count for a new session, which has no credit yet.</summary>
    public void Restart()
    {
        (_framesBefore, _bytesBefore) = (_framesIn, _bytesIn);
        Volatile.Write(ref _framesGranted, long.MinValue / 2);
    }

    /// <summary>The credit that the next message offers, counted from the start of the session.</summary>
    public (long Frames, long Bytes) Offer() =>
        (Math.Max(0, FramesNow - _framesBefore), Math.Max(0, BytesNow - _bytesBefore));

    /// <summary>Called when libzmq has accepted the message with the offer.</summary>
    public void Grant((long Frames, long Bytes) offer)
    {
        Volatile.Write(ref _framesGranted, offer.Frames + _framesBefore);
        Volatile.Write(ref _bytesGranted, offer.Bytes + _bytesBefore);
    }

    /// <summary>Counts a received frame. Returns false if the peer had no credit for it.</summary>
    public bool TryAdd(int bytes)
    {
        if (_framesIn >= _framesGranted || _bytesIn >= _bytesGranted)
        {
            return false;
        }
        (_framesIn, _bytesIn) = (_framesIn + 1, _bytesIn + bytes);
        return true;
    }

    /// <summary>Counts a frame that the owner took. Only the owner's thread calls it.</summary>
    public void Take(int bytes)
    {
        Volatile.Write(ref _framesTaken, _framesTaken + 1);
        Volatile.Write(ref _bytesTaken, _bytesTaken + bytes);
    }

    private static bool IsPart(long free, long limit) => free >= Math.Max(1, limit / GrantParts);
}
