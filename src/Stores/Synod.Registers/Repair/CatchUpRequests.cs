using System.Collections.Concurrent;

namespace Synod.Registers.Repair;

/// <summary>
/// The callers that wait for a pass of <see cref="RegisterCatchUp"/> which begins after their call. Each caller has one
/// request at a time, which bounds the queue.
/// </summary>
internal sealed class CatchUpRequests(RegisterCounters counters)
{
    private readonly ConcurrentQueue<Action<bool>> _new = new();
    private readonly Queue<(long PassesBegun, Action<bool> End)> _waiting = new();

    /// <summary>Any thread may call it. The end gets false if no pass can run.</summary>
    public void Add(Action<bool> end) => _new.Enqueue(end);

    /// <summary>Asks for a pass if there are new requests.</summary>
    /// <param name="catchUp">Null while the node has no configuration, and after it has stopped.</param>
    public void Begin(RegisterCatchUp? catchUp)
    {
        while (_new.TryDequeue(out var end))
        {
            _waiting.Enqueue((counters.CatchUpsBegun, end));
            catchUp?.Request();
        }
    }

    /// <summary>Ends the requests whose pass is complete, or cannot run.</summary>
    public void End(RegisterCatchUp? catchUp)
    {
        while (_waiting.TryPeek(out var first))
        {
            var hasCaughtUp = counters.LastCompleteCatchUp > first.PassesBegun;
            if (!hasCaughtUp && catchUp is { CanRun: true })
            {
                return;
            }
            _waiting.Dequeue().End(hasCaughtUp);
        }
    }
}
