using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;

namespace Synod.Api.Etcd.Coordination;

/// <summary>Waits for one change of a set of keys. It uses watchers instead of polling.</summary>
internal sealed class ChangeWait(INode node, bool deletesOnly) : WatchStream
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Completes after the first change. It also completes if a compaction removed events, because a change may be
    /// among them.
    /// </summary>
    public Task Changed => _changed.Task;

    public void Begin(IReadOnlyList<WatchRange> ranges, long fromRevision) =>
        node.Submit(new AddWatchers(this, [.. ranges.Select(range => new Waiter(this, range, fromRevision))]));

    /// <summary>Removes the watchers.</summary>
    public void End() => node.Submit(new RemoveWatchers(this));

    /// <inheritdoc/>
    public override void Progress(long revision)
    {
        // Progress is not requested.
    }

    private void Seen() => _changed.TrySetResult();

    private void Refused(Failure failure) => _changed.TrySetException(new CallRefusedException(EtcdErrors.Of(failure)));

    private async Task RetryEndAsync()
    {
        await Task.Delay(RetryDelay).ConfigureAwait(false);
        End();
    }

    private sealed class Waiter(ChangeWait wait, WatchRange range, long fromRevision)
        : Watcher(wait, range, fromRevision, wantsProgress: false)
    {
        public override bool HasRoom => true; // Events are not stored.

        public override void Created(long revision)
        {
            // The caller has just read the keys.
        }

        public override void Take(in EventView e)
        {
            if (e.IsDelete || !wait.IsForDeletesOnly)
            {
                wait.Seen();
            }
        }

        public override void Send(long revision)
        {
            // Take has already reported the change.
        }

        public override void Progress(long revision)
        {
            // Progress is not requested.
        }

        public override void Refused(Failure failure) => wait.Refused(failure);

        public override void End(WatchEnding ending, long compactedRevision)
        {
            switch (ending)
            {
                case WatchEnding.Compacted:
                    wait.Seen();
                    break;
                case WatchEnding.Stopped:
                    wait.Refused(Failure.NotServing);
                    break;
                default:
                    wait.Refused(Failure.LimitExceeded);
                    break;
            }
        }
    }

    private bool IsForDeletesOnly => deletesOnly;

    private sealed class AddWatchers(ChangeWait wait, Waiter[] waiters) : WatchHubRequest
    {
        public override void Run(WatchHub hub, OrderedStore store)
        {
            foreach (var waiter in waiters)
            {
                hub.Add(waiter, store);
            }
        }

        public override void Fail(Failure failure) => wait.Refused(failure);
    }

    private sealed class RemoveWatchers(ChangeWait wait) : WatchHubRequest
    {
        public override void Run(WatchHub hub, OrderedStore store) => hub.Remove(wait);

        public override void Fail(Failure failure)
        {
            if (failure is Failure.TooManyRequests)
            {
                _ = wait.RetryEndAsync();
            }
        }
    }
}
