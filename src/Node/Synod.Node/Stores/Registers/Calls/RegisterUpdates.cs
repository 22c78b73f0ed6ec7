using System.Text;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>
/// Queues the updates of one process by their keys, so that they share an <see cref="UpdateBatch"/> instead of
/// competing. Any thread may call it.
/// </summary>
internal sealed class RegisterUpdates(ValueCalls calls)
{
    private const int WaitingPerKeyMax = 65_536;

    /// <summary>The last step prolongs it. Otherwise a slow cluster would get ever more competing batches.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Queue<PendingUpdate>> _waiting = new(StringComparer.Ordinal);

    /// <summary>New batches use it. Otherwise each would wait behind the place of one that has given up.</summary>
    private ulong _contender = calls.Host.NextRandom();

    /// <summary>Returns the new value without a version, or throws the exception of the function.</summary>
    public async Task<ValueAnswer> UpdateAsync(
        string key, UpdateFunction function, TimeSpan? timeToLive, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var update = new PendingUpdate(function, timeToLive, calls.Host.Time.GetTimestamp());
        bool isFirst;
        lock (_gate)
        {
            isFirst = !_waiting.ContainsKey(key);
            if (isFirst)
            {
                _waiting.Add(key, []);
            }
            if (_waiting[key].Count == WaitingPerKeyMax)
            {
                return ValueAnswer.Of(RegisterFailure.TooManyRequests);
            }
            _waiting[key].Enqueue(update);
        }
        if (isFirst)
        {
            // The batch serves other callers too, so it must not keep the ambient state of this one.
            using (ExecutionContext.SuppressFlow())
            {
                _ = ServeAsync(key);
            }
        }
        using (cancellation.Register(() => update.End.TrySetCanceled(cancellation)))
        {
            return await update.End.Task;
        }
    }

    private async Task ServeAsync(string key)
    {
        var bytes = Encoding.UTF8.GetBytes(key);
        var batch = new UpdateBatch(calls, bytes, Volatile.Read(ref _contender), isShared: true);
        var patience = StalledAfter;
        while (TryFill(key, batch))
        {
            var began = calls.Host.Time.GetTimestamp();
            var step = batch.StepAsync();
            await WaitUnlessStalledAsync(key, step, patience);
            var took = calls.Host.Time.GetElapsedTime(began);
            patience = StalledAfter + (2 * (took < patience ? took : patience));
            if (!step.IsCompleted)
            {
                // Otherwise a write to a frozen voter would stop all later updates until its time limit.
                _ = batch.FinishAsync(step);

                // The stalled batch keeps its place. If later ones shared it, they could take each of its turns.
                var contender = calls.Host.NextRandom();
                Volatile.Write(ref _contender, contender);
                batch = new UpdateBatch(calls, bytes, contender, isShared: true);
            }
        }
    }

    private async Task WaitUnlessStalledAsync(string key, Task step, TimeSpan patience)
    {
        do
        {
            await step.WaitAsync(patience, calls.Host.Time).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            patience = CheckEvery;
        }
        while (!step.IsCompleted && !HasWaiting(key));
        if (step.IsFaulted)
        {
            await step;
        }
    }

    private bool HasWaiting(string key)
    {
        lock (_gate)
        {
            return _waiting[key].Count > 0;
        }
    }

    private bool TryFill(string key, UpdateBatch batch)
    {
        lock (_gate)
        {
            var queue = _waiting[key];
            while (batch.HasRoom && queue.Count > 0)
            {
                batch.Add(queue.Dequeue());
            }
            if (batch.IsEmpty)
            {
                _waiting.Remove(key);
            }
            return !batch.IsEmpty;
        }
    }
}
