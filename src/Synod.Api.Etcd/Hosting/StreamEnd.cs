using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Ends a stream when the API stops, the leader is lost, or the deadline has passed.</summary>
internal sealed class StreamEnd : IDisposable
{
    private readonly CancellationToken _closing;
    private readonly CancellationToken _lost;
    private readonly CancellationToken _deadline;
    private readonly CancellationTokenSource _any;

    public StreamEnd(HttpContext http, ApiContext context, LeaderRequirement leader, CancellationToken closing)
    {
        (_closing, _lost, _deadline) = (closing, leader.LossFor(http.Request), context.Deadline);
        _any = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, _closing, _lost, _deadline);
    }

    /// <summary>Cancelled for these reasons, when the client disconnects, and by <see cref="CancelAsync"/>.</summary>
    public CancellationToken Token => _any.Token;

    /// <summary>The reason for the client; OK if there is none.</summary>
    public GrpcStatus Status =>
        _deadline.IsCancellationRequested ? GrpcTimeout.Exceeded
        : _lost.IsCancellationRequested ? LeaderRequirement.Refusal
        : _closing.IsCancellationRequested ? EtcdErrors.ServerStopped
        : GrpcStatus.Ok;

    public Task CancelAsync() => _any.CancelAsync();

    /// <inheritdoc/>
    public void Dispose() => _any.Dispose();
}
