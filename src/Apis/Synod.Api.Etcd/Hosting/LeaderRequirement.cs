using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Protocol;
using Synod.Hosting.Http;
using Synod.KeyValue;
using Synod.Paxos;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Ends open calls that this member cannot serve, so that their clients continue at another one. A call with the
/// metadata <c>hasleader: true</c> ends when there has been no leader for <see cref="EtcdApiOptions.LeaderLossGrace"/>,
/// even with a request in progress. A call that waits for events ends when this member has stalled for that time.
/// </summary>
internal sealed class LeaderRequirement(INode node, EtcdApiOptions options, HttpHost host) : IDisposable
{
    /// <summary>The name of the metadata.</summary>
    public const string Header = "hasleader";

    private readonly LastingCondition _loss =
        new(() => node.Status.Leader == NodeId.None, options.LeaderLossGrace, host);

    /// <summary>Without another leader, the clients would gain nothing by a move.</summary>
    private readonly LastingCondition _stall = new(
        () => options.IsStalled() && node.Status is var status && status.Leader != NodeId.None
            && status.Leader != status.Self,
        options.LeaderLossGrace, host);

    /// <summary>The status of a call that ends because there is no leader.</summary>
    public static GrpcStatus Refusal => EtcdErrors.NoLeader;

    /// <summary>etcd's clients open a watch again after this status, but not after <see cref="Refusal"/>.</summary>
    public static GrpcStatus Stalled { get; } =
        new(GrpcCode.Unavailable, "synod: this member is stalled and delivers no events; use another one");

    /// <summary>Whether a short call may begin. Without a leader it is refused, so that its client can retry.</summary>
    public bool IsMet(HttpRequest request) => node.Status.Leader != NodeId.None || !IsRequired(request);

    /// <summary>
    /// Whether a stream or a waiting call may begin. It gets the grace of the open ones, because the clients of a dead
    /// leader arrive during the election, and etcd's clients do not open a refused stream again.
    /// </summary>
    public bool MayStayOpen(HttpRequest request) => !LossFor(request).IsCancellationRequested;

    /// <summary>
    /// A token that is cancelled when the request requires a leader and there has been none for too long.
    /// </summary>
    public CancellationToken LossFor(HttpRequest request) => IsRequired(request) ? _loss.Token : CancellationToken.None;

    /// <summary>
    /// A token that is cancelled when a call of this method would miss events for too long. Renewals go on, because
    /// they need no disk. Otherwise a waiter would keep its lease, never learn that it has the lock, and block all
    /// others.
    /// </summary>
    public CancellationToken StallFor(GrpcMethod method) =>
        method is { WaitsForOthers: true } and not StreamMethod { BeginsWithoutLeader: true }
            ? _stall.Token
            : CancellationToken.None;

    /// <inheritdoc/>
    public void Dispose()
    {
        _loss.Dispose();
        _stall.Dispose();
    }

    private static bool IsRequired(HttpRequest request) => request.Headers[Header] == "true";
}
