using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Ends a stream when the API stops, the leader is lost, the deadline has passed, or on request.</summary>
internal sealed class StreamEnd : IDisposable
{
    /// <summary>It has no timer and is never disposed, because the apply actor may use it after the stream.</summary>
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationToken _aborted;
    private readonly CancellationToken _closing;
    private readonly CancellationToken _lost;
    private readonly CancellationToken _stalled;
    private readonly CancellationToken _deadline;
    private readonly CancellationTokenSource _any;
    private object? _reason;

    public StreamEnd(HttpContext http, ApiContext context, GrpcService service, GrpcMethod method)
    {
        (_aborted, _closing) = (http.RequestAborted, service.Closing);
        (_lost, _deadline) = (service.Leader.LossFor(http.Request), context.Deadline);
        _stalled = service.Leader.StallFor(method);
        _any = CancellationTokenSource.CreateLinkedTokenSource(
            _aborted, _closing, _lost, _stalled, _deadline, _ended.Token);
    }

    /// <summary>Cancelled for these reasons, and when the client disconnects.</summary>
    public CancellationToken Token => _any.Token;

    /// <summary>The reason for the client; OK if there is none.</summary>
    public GrpcStatus Status =>
        _reason is GrpcStatus given ? given
        : _deadline.IsCancellationRequested ? GrpcTimeout.Exceeded
        : _lost.IsCancellationRequested ? LeaderRequirement.Refusal
        : _stalled.IsCancellationRequested ? LeaderRequirement.Stalled
        : _closing.IsCancellationRequested ? EtcdErrors.ServerStopped
        : GrpcStatus.Ok;

    /// <summary>Whether the stream has ended with a reason that its client can still get.</summary>
    public bool HasReason => !Status.IsOk && !_aborted.IsCancellationRequested;

    /// <summary>Ends the stream. Any thread may call it, and the first reason counts.</summary>
    public void End(GrpcStatus reason)
    {
        Interlocked.CompareExchange(ref _reason, reason, null);
        _ = _ended.CancelAsync(); // The callbacks must not run here, because this can be the apply actor.
    }

    /// <inheritdoc/>
    public void Dispose() => _any.Dispose();
}
