using Synod.Hosting.Serving;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Counts the bytes of a message that has not arrived completely. Without this limit, clients that send only the first
/// half of many large requests could use up the memory of the process.
/// </summary>
/// <param name="budget">Limits the memory of all such messages.</param>
/// <param name="abort">Ends the call if its message stalls while another one is refused.</param>
#pragma warning disable CA1001 // Release disposes the timer.
internal sealed class IncomingBytes(AnswerBudget budget, Action abort)
#pragma warning restore CA1001
{
    private long _held;
    private long _shortagesAtProgress;
    private StallTimer? _stall;

    /// <summary>Whether the messages of the current call can be compressed.</summary>
    public bool IsGzip { get; set; }

    /// <summary>Counts the bytes that have arrived. Small messages do not count.</summary>
    /// <returns>False if there is no memory, so that the request must be refused.</returns>
    public bool TryHold(long bytes)
    {
        var wanted = bytes <= AnswerBudget.SmallBytes ? 0 : bytes;
        if (wanted > _held && !budget.TryTake(wanted - _held))
        {
            return false;
        }
        if (wanted < _held)
        {
            budget.Return(_held - wanted);
        }
        if (wanted != _held)
        {
            WatchForStall(wanted);
        }
        _held = wanted;
        return true;
    }

    /// <summary>Notes that the last message is complete, and only waits for the node.</summary>
    public void Complete() => _stall?.IsPaused = true;

    /// <summary>Frees the counted bytes, because the message is complete or its call has ended.</summary>
    public void Release() => TryHold(0);

    private void WatchForStall(long bytes)
    {
        if (bytes == 0)
        {
            _stall!.Dispose();
            _stall = null;
            return;
        }
        _stall ??= new StallTimer(
            new(BlocksOthers) { BlockingMax = budget.BlockingMax }, TimeProvider.System, abort);
        // The bytes fall when a message of a stream is complete.
        if (_stall.Rule.Moved(Math.Abs(bytes - _held)))
        {
            Volatile.Write(ref _shortagesAtProgress, budget.Shortages);
        }
    }

    private bool BlocksOthers() => budget.WasShortSince(Volatile.Read(ref _shortagesAtProgress));
}
