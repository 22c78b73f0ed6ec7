using System.Threading.Tasks.Sources;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// Lets a connection wait for the requests that it has started together. The object is reused, so waiting allocates
/// nothing.
/// </summary>
internal sealed class RunningRequests : IValueTaskSource
{
    private ManualResetValueTaskSourceCore<bool> _core;

    /// <summary>The number of requests that have not ended, plus one until the connection waits.</summary>
    private int _count;
    private bool _mayEndInline;

    /// <summary>Whether the ended requests have only a few short answers.</summary>
    public bool IsShort { get; set; }

    /// <summary>Begins the next start. All requests of the last one have ended.</summary>
    public void Reset()
    {
        _core.Reset();
        _count = 1;
    }

    /// <summary>Counts a request before it is submitted.</summary>
    public void Add() => Interlocked.Increment(ref _count);

    /// <summary>Records that a request has ended. Any thread may call this method.</summary>
    /// <param name="isShort">Whether its answer is certainly short.</param>
    public void End(bool isShort)
    {
        if (!isShort)
        {
            IsShort = false;
        }
        if (Interlocked.Decrement(ref _count) == 0)
        {
            _core.RunContinuationsAsynchronously = !(_mayEndInline && IsShort);
            _core.SetResult(true);
        }
    }

    /// <summary>Waits until all started requests have ended.</summary>
    /// <param name="mayEndInline">
    /// Whether the caller continues on the thread that ends the last request, if the start <see cref="IsShort"/>.
    /// </param>
    public ValueTask WhenEnded(bool mayEndInline)
    {
        _mayEndInline = mayEndInline;
        return Interlocked.Decrement(ref _count) == 0 ? default : new ValueTask(this, _core.Version);
    }

    void IValueTaskSource.GetResult(short token) => _core.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}
