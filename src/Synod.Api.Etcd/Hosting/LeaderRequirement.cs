using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.Paxos;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Implements the metadata <c>hasleader: true</c>. An open call with it ends when there has been no leader for
/// <see cref="EtcdApiOptions.LeaderLossGrace"/>, even with a request in progress, so that the client continues at
/// another member.
/// </summary>
internal sealed class LeaderRequirement : IDisposable
{
    /// <summary>The name of the metadata.</summary>
    public const string Header = "hasleader";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly INode _node;
    private readonly TimeProvider _time;
    private readonly TimeSpan _grace;
    private readonly ITimer _timer;
    private CancellationTokenSource _loss = new();
    private long? _leaderLostAt;

    public LeaderRequirement(INode node, EtcdApiOptions options, TimeProvider time)
    {
        _node = node;
        _time = time;
        _grace = options.LeaderLossGrace;
        _timer = time.CreateTimer(
            static self => ((LeaderRequirement)self!).Check(), this, CheckInterval, CheckInterval);
    }

    /// <summary>The status of a call that ends because there is no leader.</summary>
    public static GrpcStatus Refusal => EtcdErrors.NoLeader;

    /// <summary>Whether a short call may begin. Without a leader it is refused, so that its client can retry.</summary>
    public bool IsMet(HttpRequest request) => _node.Status.Leader != NodeId.None || !IsRequired(request);

    /// <summary>
    /// Whether a stream or a waiting call may begin. It gets the grace of the open ones, because the clients of a dead
    /// leader arrive during the election, and etcd's clients do not open a refused stream again.
    /// </summary>
    public bool MayStayOpen(HttpRequest request) => !LossFor(request).IsCancellationRequested;

    /// <summary>
    /// A token that is cancelled when the request requires a leader and there has been none for too long.
    /// </summary>
    public CancellationToken LossFor(HttpRequest request)
    {
        if (!IsRequired(request))
        {
            return CancellationToken.None;
        }
        lock (_gate)
        {
            // There may be a leader again that the timer has not noticed yet.
            Renew();
            return _loss.Token;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private static bool IsRequired(HttpRequest request) => request.Headers[Header] == "true";

    private void Check()
    {
        lock (_gate)
        {
            if (_node.Status.Leader != NodeId.None)
            {
                Renew();
            }
            else if (_time.GetElapsedTime(_leaderLostAt ??= _time.GetTimestamp()) >= _grace)
            {
                _ = _loss.CancelAsync(); // The calls end on other threads.
            }
        }
    }

    /// <summary>Replaces a cancelled token if there is a leader again.</summary>
    private void Renew()
    {
        if (_node.Status.Leader == NodeId.None)
        {
            return;
        }
        _leaderLostAt = null;
        if (_loss.IsCancellationRequested)
        {
            // The old source is not disposed, because calls that are ending still use its token. It has no timer that
            // would need disposal.
            _loss = new CancellationTokenSource();
        }
    }
}
