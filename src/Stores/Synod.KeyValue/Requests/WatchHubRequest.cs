using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue.Watches;

namespace Synod.KeyValue.Requests;

/// <summary>Adds, removes or queries watchers. It runs on the apply actor between two batches of commands.</summary>
internal abstract class WatchHubRequest() : QueryRequest(linearizable: false)
{
    /// <summary>The watch hub. The node sets this property when it accepts the request.</summary>
    internal WatchHub? Hub { get; set; }

    /// <inheritdoc/>
    public sealed override void Run(IStateMachine state) => Run(Hub!, (OrderedStore)state);

    /// <summary>
    /// Runs the request. It must be short and must not block or throw. The hub sends events right afterwards.
    /// </summary>
    /// <param name="hub">The watch hub of the node.</param>
    /// <param name="store">The store. It can be read during the call.</param>
    public abstract void Run(WatchHub hub, OrderedStore store);
}
