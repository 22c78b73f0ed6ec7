using System.Text;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>
/// The locks of one process. Of its callers that wait for the same lock, only the first sends requests. Any thread may
/// call it.
/// </summary>
internal sealed class RegisterLocks(ValueCalls calls, TimeSpan timeToLive)
{
    private const int WaitingPerLockMax = 65_536;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedList<TaskCompletionSource>> _waiting = new(StringComparer.Ordinal);

    /// <summary>Returns the lock, or null and the reason.</summary>
    public async Task<(RegisterLock? Held, ValueAnswer Answer)> TakeAsync(
        string name, bool waits, CancellationToken cancellation)
    {
        if (!waits)
        {
            return await AskAsync(name, owner => owner.TryTakeAsync(default, cancellation));
        }
        if (TryEnqueue(name) is not { } place)
        {
            return (null, ValueAnswer.Of(RegisterFailure.TooManyRequests));
        }
        try
        {
            await place.Value.Task.WaitAsync(cancellation);
            return await AskAsync(name, owner => owner.TakeAsync(cancellation));
        }
        finally
        {
            Leave(name, place);
        }
    }

    private async Task<(RegisterLock?, ValueAnswer)> AskAsync(string name, Func<RegisterLock, Task<ValueAnswer>> ask)
    {
        var owner = new RegisterLock(calls, Encoding.UTF8.GetBytes(name), timeToLive);
        var answer = ValueAnswer.Of(RegisterFailure.Unknown);
        try
        {
            answer = await ask(owner);
            return (answer.Status == ValueStatus.Done ? owner : null, answer);
        }
        finally
        {
            if (answer.Status == ValueStatus.Failed)
            {
                _ = owner.ReleaseAsync(); // A request without an answer can have taken the lock.
            }
        }
    }

    private LinkedListNode<TaskCompletionSource>? TryEnqueue(string name)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (!_waiting.TryGetValue(name, out var queue))
            {
                queue = [];
                _waiting.Add(name, queue);
                turn.SetResult();
            }
            if (queue.Count == WaitingPerLockMax)
            {
                return null;
            }
            return queue.AddLast(turn);
        }
    }

    private void Leave(string name, LinkedListNode<TaskCompletionSource> place)
    {
        lock (_gate)
        {
            var queue = _waiting[name];
            queue.Remove(place);
            if (queue.First is { } next)
            {
                next.Value.TrySetResult();
            }
            else
            {
                _waiting.Remove(name);
            }
        }
    }
}
