namespace Synod.Api.Zeo.Connections;

/// <summary>Counts bytes that are on their way, and lets their producer wait while there are too many.</summary>
/// <param name="bytesMax">Above this number the producer waits.</param>
internal sealed class ByteWindow(long bytesMax)
{
    private readonly Lock _lock = new();
    private long _bytes;
    private TaskCompletionSource? _room;

    /// <summary>Whether the producer should wait.</summary>
    public bool IsFull => Volatile.Read(ref _bytes) > bytesMax;

    /// <summary>Counts bytes that begin their way, and returns all that are on it.</summary>
    public long Add(int bytes)
    {
        lock (_lock)
        {
            return _bytes += bytes;
        }
    }

    /// <summary>Counts bytes that have arrived.</summary>
    public void Remove(int bytes)
    {
        TaskCompletionSource? room = null;
        lock (_lock)
        {
            _bytes -= bytes;
            if (_bytes <= bytesMax)
            {
                (room, _room) = (_room, null);
            }
        }
        room?.SetResult();
    }

    /// <summary>Waits until there is room.</summary>
    public Task WaitAsync(CancellationToken cancelled)
    {
        lock (_lock)
        {
            return _bytes <= bytesMax ? Task.CompletedTask
                : (_room ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task.WaitAsync(cancelled);
        }
    }
}
