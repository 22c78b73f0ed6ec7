using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;

namespace Synod.Hosting.Serving;

/// <summary>Waits for one change of a set of keys, with watchers instead of polling. Disposal removes them.</summary>
internal sealed class ChangeWait(INode node, TimeProvider time) : WatchStream, IDisposable
{
    private readonly TaskCompletionSource<Failure?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether only deletions count.</summary>
    public bool IsForDeletesOnly { get; init; }

    /// <summary>Whether the wait goes on if the node refuses or ends its watchers.</summary>
    public bool IgnoresFailures { get; init; }

    /// <summary>
    /// Returns null after the first change. It also does so if a compaction removed events, because a change may be
    /// among them.
    /// </summary>
    public Task<Failure?> RunAsync(IReadOnlyList<WatchRange> ranges, long fromRevision)
    {
        var waiters = ranges.Select(range => new Waiter(this, range, fromRevision)).ToList();
        node.Submit(new HubCall((hub, store) => waiters.ForEach(each => hub.Add(each, store))) { OnFailure = End });
        return _ended.Task;
    }

    /// <inheritdoc/>
    public override void Progress(long revision)
    {
        // Progress is not requested.
    }

    public void Dispose() => HubCall.Remove(node, this, time);

    private void Seen() => _ended.TrySetResult(null);

    private void End(Failure failure)
    {
        if (!IgnoresFailures)
        {
            _ended.TrySetResult(failure);
        }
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

        public override void Refused(Failure failure) => wait.End(failure);

        public override void End(WatchEnding ending, long compactedRevision)
        {
            if (ending == WatchEnding.Compacted)
            {
                wait.Seen();
            }
            else
            {
                wait.End(ending switch
                {
                    WatchEnding.Stopped => Failure.NotServing,
                    WatchEnding.ValueLost => Failure.ValueLost,
                    _ => Failure.LimitExceeded,
                });
            }
        }
    }
}
