using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Watching;

/// <summary>Adds a watcher to the hub.</summary>
internal sealed class CreateWatcher(GrpcWatchStream stream, GrpcWatcher watcher) : WatchHubRequest
{
    /// <inheritdoc/>
    public override void Run(WatchHub hub, OrderedStore store) => hub.Add(watcher, store);

    /// <inheritdoc/>
    public override void Fail(Failure failure)
    {
        if (failure is Failure.NotMember or Failure.ValueDamaged)
        {
            // The client resumes its watchers on another member. It would not do that for a canceled watcher.
            stream.End(EtcdErrors.Of(failure));
            return;
        }
        stream.Forget(watcher);
        stream.Answer(new WatchResponse
        {
            WatchId = watcher.Id,
            Created = true,
            Canceled = true,
            CancelReason = EtcdErrors.Of(failure).Message,
        });
    }
}

/// <summary>Answers a request for a watcher that cannot be created.</summary>
internal sealed class RefuseWatcher(GrpcWatchStream stream, string reason) : WatchHubRequest
{
    /// <inheritdoc/>
    public override void Run(WatchHub hub, OrderedStore store) => stream.Answer(Refusal(), store.CurrentRevision);

    /// <inheritdoc/>
    public override void Fail(Failure failure) => stream.Answer(Refusal());

    private WatchResponse Refusal() => new()
    {
        WatchId = WatchAnswers.NoWatcher,
        Created = true,
        Canceled = true,
        CancelReason = reason,
    };
}

/// <summary>Removes a watcher from the hub at the request of its client.</summary>
internal sealed class CancelWatcher(GrpcWatchStream stream, GrpcWatcher watcher) : WatchHubRequest
{
    /// <inheritdoc/>
    public override void Run(WatchHub hub, OrderedStore store)
    {
        // If the watcher ended by itself in the meantime, its last response was already sent.
        if (hub.Remove(watcher))
        {
            stream.Answer(new WatchResponse { WatchId = watcher.Id, Canceled = true }, store.CurrentRevision);
        }
    }

    /// <inheritdoc/>
    public override void Fail(Failure failure) =>
        stream.End(EtcdErrors.Of(failure)); // Otherwise the client would wait for a response that never comes.
}

/// <summary>Requests a progress notification for a stream.</summary>
internal sealed class RequestWatchProgress(GrpcWatchStream stream) : WatchHubRequest
{
    /// <inheritdoc/>
    public override void Run(WatchHub hub, OrderedStore store) => hub.AskProgress(stream, store);

    /// <inheritdoc/>
    public override void Fail(Failure failure) => stream.End(EtcdErrors.Of(failure));
}
