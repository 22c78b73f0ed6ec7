using Synod.Hosting.Limits;

namespace Synod.Api.ZooKeeper.Connections;

/// <summary>The bytes of one connection's requests that are not answered. Any thread may call it.</summary>
internal sealed class RequestMemory(ByteBudget shared)
{
    /// <summary>What a request needs beside its frame, in the queues of its connection.</summary>
    public const int OverheadBytes = 64;

    /// <summary>With this many bytes, the connection reads no further requests.</summary>
    private const int BytesMax = 2 << 20;

    private readonly Lock _gate = new();
    private TaskCompletionSource? _freed;
    private long _bytes;
    private bool _isClosed;

    public bool IsEmpty => Volatile.Read(ref _bytes) == 0;

    /// <summary>
    /// A connection without requests can always read, because its pings must not wait for other clients.
    /// </summary>
    public bool HasRoom => IsEmpty || (Volatile.Read(ref _bytes) < BytesMax && !shared.IsFull);

    public void Take(long bytes)
    {
        shared.Take(bytes);
        Interlocked.Add(ref _bytes, bytes);
    }

    public void Return(long bytes)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                shared.Return(bytes);
                Interlocked.Add(ref _bytes, -bytes);
                _freed?.SetResult();
                _freed = null;
            }
        }
    }

    public async Task WaitAsync(Func<RequestMemory, bool> condition, CancellationToken cancellation)
    {
        while (true)
        {
            Task freed;
            lock (_gate)
            {
                if (condition(this))
                {
                    return;
                }
                freed = (_freed = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
            await freed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns all bytes. Nothing may be taken afterwards.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            shared.Return(_bytes);
        }
    }
}
