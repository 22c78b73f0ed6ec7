namespace Synod.Transport.Links;

/// <summary>
/// Limits the received frames of one lane that wait for the owner. A receiver that finds the window full is suspended,
/// and the owner resumes it. The window belongs to the lane and not to the connection, so that a peer cannot exceed the
/// limit by reconnecting.
/// </summary>
internal sealed class ReceiveWindow(int framesMax, long bytesMax)
{
    private int _frames;
    private long _bytes;
    private Receiver? _parked;

    private bool IsFull => Volatile.Read(ref _frames) >= framesMax || Volatile.Read(ref _bytes) >= bytesMax;

    /// <summary>
    /// Whether the window is at most half full. Resuming a receiver for every single frame would cost a thread switch
    /// per frame.
    /// </summary>
    private bool HasRoomAgain =>
        Volatile.Read(ref _frames) <= framesMax / 2 && Volatile.Read(ref _bytes) <= bytesMax / 2;

    /// <summary>Counts posted frames.</summary>
    public void Add(int frames, long bytes)
    {
        Interlocked.Add(ref _frames, frames);
        Interlocked.Add(ref _bytes, bytes);
    }

    /// <summary>Counts a frame that the owner took, and resumes a suspended receiver.</summary>
    public void Remove(long bytes)
    {
        Interlocked.Decrement(ref _frames);
        Interlocked.Add(ref _bytes, -bytes);
        if (Volatile.Read(ref _parked) is not null && HasRoomAgain)
        {
            Release(Interlocked.Exchange(ref _parked, null));
        }
    }

    /// <summary>
    /// Suspends the receiver if the window is full, and returns whether it is suspended. The caller must keep the
    /// connection open meanwhile; otherwise the receiver of a closed connection could replace the receiver of the
    /// current one.
    /// </summary>
    public bool TryPark(Receiver receiver)
    {
        if (!IsFull)
        {
            return false;
        }
        Interlocked.Exchange(ref _parked, receiver);
        // The owner may have emptied the lane before the exchange. Then no later call of Remove would resume the
        // receiver.
        return !HasRoomAgain || Interlocked.CompareExchange(ref _parked, null, receiver) != receiver;
    }

    /// <summary>Resumes this receiver if it is suspended.</summary>
    public void Unpark(Receiver receiver)
    {
        if (Interlocked.CompareExchange(ref _parked, null, receiver) == receiver)
        {
            Release(receiver);
        }
    }

    private static void Release(Receiver? receiver)
    {
        if (receiver is not null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(receiver, preferLocal: false);
        }
    }
}
