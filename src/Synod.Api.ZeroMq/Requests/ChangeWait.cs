using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>
/// Waits for a change of some keys, at most for a given time. The caller reads the keys again afterwards, so a wait that
/// ends too early does no harm.
/// </summary>
internal sealed class ChangeWait : WatchStream
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ChangeWait()
    {
    }

    /// <summary>Waits.</summary>
    /// <param name="node">The node.</param>
    /// <param name="caller">The client.</param>
    /// <param name="range">The keys.</param>
    /// <param name="afterRevision">Only later changes count.</param>
    /// <param name="deletesOnly">Whether only deletions count.</param>
    /// <param name="timeout">The longest wait.</param>
    /// <param name="time">The clock.</param>
    public static async Task RunAsync(
        KeyValueNode node, Caller caller, WatchRange range, long afterRevision, bool deletesOnly, TimeSpan timeout,
        TimeProvider time)
    {
        var wait = new ChangeWait { Caller = caller };
        var waiter = new Waiter(wait, range, afterRevision + 1, deletesOnly);
        // If the node is too busy for this, the wait lasts its time. Otherwise the caller would send more reads.
        node.Submit(new HubCall((hub, store) => hub.Add(waiter, store)));
        try
        {
            await wait._ended.Task.WaitAsync(timeout, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The caller reads the keys again.
        }
        Remove(node, wait, time);
    }

    /// <summary>Removes the watchers of a stream, and tries again if the node is busy.</summary>
    public static void Remove(KeyValueNode node, WatchStream stream, TimeProvider time) =>
        node.Submit(new HubCall((hub, _) => hub.Remove(stream))
        {
            OnFailure = failure =>
            {
                if (failure == Failure.TooManyRequests)
                {
                    _ = RetryAsync(node, stream, time);
                }
            },
        });

    /// <inheritdoc/>
    public override void Progress(long revision)
    {
        // Progress is not requested.
    }

    private static async Task RetryAsync(KeyValueNode node, WatchStream stream, TimeProvider time)
    {
        await Task.Delay(RetryDelay, time).ConfigureAwait(false);
        Remove(node, stream, time);
    }

    private sealed class Waiter(ChangeWait wait, WatchRange range, long fromRevision, bool deletesOnly)
        : Watcher(wait, range, fromRevision, wantsProgress: false)
    {
        public override bool HasRoom => true; // Events are not stored.

        public override void Created(long revision)
        {
            // The caller has just read the keys.
        }

        public override void Take(in EventView e)
        {
            if (e.IsDelete || !deletesOnly)
            {
                wait._ended.TrySetResult();
            }
        }

        public override void Send(long revision)
        {
            // Take has already ended the wait.
        }

        public override void Progress(long revision)
        {
            // Progress is not requested.
        }

        public override void End(WatchEnding ending, long compactedRevision)
        {
            if (ending == WatchEnding.Compacted)
            {
                wait._ended.TrySetResult(); // The change can be among the removed events.
            }
        }
    }
}

/// <summary>Work on the watch hub.</summary>
internal sealed class HubCall(Action<WatchHub, OrderedStore> run) : WatchHubRequest
{
    /// <summary>Called if the node does not do the work.</summary>
    public Action<Failure>? OnFailure { get; init; }

    /// <inheritdoc/>
    public override void Run(WatchHub hub, OrderedStore store) => run(hub, store);

    /// <inheritdoc/>
    public override void Fail(Failure failure) => OnFailure?.Invoke(failure);
}
