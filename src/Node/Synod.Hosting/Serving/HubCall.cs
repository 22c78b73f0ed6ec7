using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;

namespace Synod.Hosting.Serving;

/// <summary>Work on the watch hub.</summary>
internal sealed class HubCall(Action<WatchHub, OrderedStore> run) : WatchHubRequest
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Called if the node does not do the work.</summary>
    public Action<Failure>? OnFailure { get; init; }

    /// <summary>
    /// Tells the hub that a stream has room again. It checks all watchers after every request, and at every tick.
    /// </summary>
    public static void Wake(INode node) => node.Submit(new HubCall(static (_, _) => { }));

    /// <summary>Removes the watchers of a stream, and tries again if the node is busy.</summary>
    public static void Remove(INode node, WatchStream stream, TimeProvider time) =>
        node.Submit(new HubCall((hub, _) => hub.Remove(stream))
        {
            OnFailure = failure =>
            {
                if (failure is Failure.TooManyRequests or Failure.LimitExceeded)
                {
                    _ = RemoveLaterAsync(node, stream, time);
                }
            },
        });

    /// <inheritdoc/>
    public override void Run(WatchHub hub, OrderedStore store) => run(hub, store);

    /// <inheritdoc/>
    public override void Fail(Failure failure) => OnFailure?.Invoke(failure);

    private static async Task RemoveLaterAsync(INode node, WatchStream stream, TimeProvider time)
    {
        await Task.Delay(RetryDelay, time).ConfigureAwait(false);
        Remove(node, stream, time);
    }
}
