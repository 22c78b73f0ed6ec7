using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Watches;
using Synod.Protocol.Etcd;
using WatchRequest = Synod.Protocol.Etcd.WatchRequest;

namespace Synod.Api.Etcd.Watching;

/// <summary>
/// A watch stream of a client. Its own task handles the requests, the apply actor delivers the events, and both write
/// to one outbox.
/// </summary>
internal sealed class GrpcWatchStream(
    long number, INode node, ApiIdentity identity, EtcdApiOptions limits, AnswerBudget budget, StreamEnd ends,
    ILogger logger) : WatchStream
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, GrpcWatcher> _watchers = [];
    private readonly INode _node = node;
    private long _nextId;
    private long _lastRevision;

    /// <summary>The number of the stream in the log.</summary>
    public long Number => number;

    /// <summary>The responses that wait to be written.</summary>
    public WatchOutbox Outbox { get; } =
        new(limits.WatchBacklogBytesMax, budget, () => HubCall.Wake(node)) { Node = node };

    public AuditClient Client { get; init; }

    public ApiIdentity Identity => identity;

    public EtcdApiOptions Limits { get; } = limits;

    /// <summary>The memory budget for the events of all streams.</summary>
    public AnswerBudget Budget { get; } = budget;

    public int WatcherCount
    {
        get
        {
            lock (_lock)
            {
                return _watchers.Count;
            }
        }
    }

    /// <summary>Ends the stream from the server's side.</summary>
    public void End(GrpcStatus status) => ends.End(status);

    /// <summary>Handles a request of the client.</summary>
    public void Handle(WatchRequest request)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                Create(request.CreateRequest);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                Cancel(request.CancelRequest.WatchId);
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                Submit((hub, store) => hub.AskProgress(this, store), Fail);
                break;
        }
    }

    /// <summary>Sends a response whose header has the given revision.</summary>
    public void Answer(WatchResponse response, long revision)
    {
        Interlocked.Exchange(ref _lastRevision, revision);
        response.Header = Identity.Now.Header(revision);
        var frame = new PooledBuffer();
        AnswerWriter.Frame(frame, response);
        Outbox.Post(frame);
    }

    /// <summary>Sends a response whose header has the last known revision.</summary>
    private void Answer(WatchResponse response) => Answer(response, Interlocked.Read(ref _lastRevision));

    /// <inheritdoc/>
    public override void Progress(long revision) =>
        Answer(new WatchResponse { WatchId = WatchAnswers.NoWatcher }, revision);

    /// <summary>Sends the last response of a watcher that the hub ended.</summary>
    public void WatcherEnded(GrpcWatcher watcher, WatchResponse last)
    {
        Forget(watcher);
        if (last.CancelReason.Length > 0)
        {
            ApiLog.WatcherCancelled(logger, Number, last.CancelReason);
        }
        Answer(last);
    }

    /// <summary>Frees the id of a watcher.</summary>
    private void Forget(GrpcWatcher watcher)
    {
        lock (_lock)
        {
            _watchers.Remove(watcher.Id);
        }
    }

    private void Create(WatchCreateRequest request)
    {
        if (!WatchRequests.TryRange(request, out var range))
        {
            Refuse(EtcdErrors.EmptyWatchRange);
            return;
        }
        if (request.StartRevision < 0)
        {
            Refuse(EtcdErrors.Compacted.Message);
            return;
        }
        GrpcWatcher watcher;
        lock (_lock)
        {
            if (request.WatchId < 0 || (request.WatchId != 0 && _watchers.ContainsKey(request.WatchId)))
            {
                Refuse(EtcdErrors.DuplicateWatchId);
                return;
            }
            while (request.WatchId == 0 && _watchers.ContainsKey(_nextId))
            {
                _nextId++;
            }
            var id = request.WatchId == 0 ? _nextId++ : request.WatchId;
            watcher = new GrpcWatcher(
                this, id, range, request.StartRevision, request.ProgressNotify, WatchRequests.OptionsOf(request));
            _watchers[id] = watcher;
        }
        Submit((hub, store) => hub.Add(watcher, store), failure => NotCreated(watcher, failure));
    }

    private void NotCreated(GrpcWatcher watcher, Failure failure)
    {
        if (failure is Failure.NotMember or Failure.ValueDamaged)
        {
            Fail(failure); // The client resumes its watchers on another member. It would not after a cancellation.
            return;
        }
        Forget(watcher);
        Answer(RefusalOf(watcher.Id, EtcdErrors.Of(failure).Message));
    }

    private void Cancel(long id)
    {
        GrpcWatcher? watcher;
        lock (_lock)
        {
            if (!_watchers.Remove(id, out watcher))
            {
                return; // The watcher may just have ended by itself. etcd sends no response either.
            }
        }
        Submit(Remove, Fail);

        void Remove(WatchHub hub, OrderedStore store)
        {
            // If the watcher ended by itself in the meantime, its last response was already sent.
            if (hub.Remove(watcher))
            {
                Answer(new WatchResponse { WatchId = id, Canceled = true }, store.CurrentRevision);
            }
        }
    }

    // Clients match answers to requests by their order, so a refusal waits for the watchers before it.
    private void Refuse(string reason) => Submit(
        (_, store) => Answer(RefusalOf(WatchAnswers.NoWatcher, reason), store.CurrentRevision),
        _ => Answer(RefusalOf(WatchAnswers.NoWatcher, reason)));

    /// <summary>Ends the stream. Otherwise the client would wait for a response that never comes.</summary>
    private void Fail(Failure failure) => End(EtcdErrors.Of(failure));

    private void Submit(Action<WatchHub, OrderedStore> run, Action<Failure> fail) =>
        _node.Submit(new HubCall(run) { OnFailure = fail });

    private static WatchResponse RefusalOf(long id, string reason) =>
        new() { WatchId = id, Created = true, Canceled = true, CancelReason = reason };
}
