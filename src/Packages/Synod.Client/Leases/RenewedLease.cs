using Synod.Client.Etcd;
using Synod.Primitives.Leases;
using Synod.Protocol.Etcd;

namespace Synod.Client.Leases;

/// <summary>A lease that is renewed in the background, through any server that answers.</summary>
internal sealed class RenewedLease : ILease
{
    private const int RenewalsPerTimeToLive = 3;

    /// <summary>The holder gives up after this part of the time to live. The rest is for stopping its work.</summary>
    private const double HolderShare = 0.8;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly Requests _requests;
    private readonly TimeSpan _timeToLive;
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly Lazy<Task> _revoked;

    /// <summary>Begins to renew a lease.</summary>
    /// <param name="requests">The servers.</param>
    /// <param name="granted">The answer that created the lease.</param>
    /// <param name="sent">When its request was sent.</param>
    public RenewedLease(Requests requests, LeaseGrantResponse granted, LeaseStart sent)
    {
        _requests = requests;
        _timeToLive = TimeSpan.FromSeconds(granted.TTL);
        _revoked = new Lazy<Task>(() => requests.TryRevokeAsync(Id, CancellationToken.None));
        Id = granted.ID;
        LastRenewal = sent;
        CancelAtEnd(_lost);
        // The renewals outlive the caller, so they must not keep its trace and its other ambient state.
        using (ExecutionContext.SuppressFlow())
        {
            _ = RenewAsync(Extend(sent));
        }
    }

    /// <inheritdoc/>
    public long Id { get; }

    /// <inheritdoc/>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Like <see cref="Lost"/>, but without callbacks of the application, which may block.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>When the last request was sent that the servers have confirmed.</summary>
    public LeaseStart LastRenewal { get; private set; }

    public TimeSpan RenewalInterval => _timeToLive / RenewalsPerTimeToLive;

    /// <summary>Cancels a source when the lease ends. Its callbacks cannot delay those of other sources.</summary>
    public CancellationTokenRegistration CancelAtEnd(CancellationTokenSource source) =>
        Ended.UnsafeRegister(static source => _ = ((CancellationTokenSource)source!).CancelAsync(), source);

    /// <summary>Stops the renewals and tells the holders.</summary>
    public void MarkLost() => _ended.Cancel();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        MarkLost();
        return new ValueTask(_revoked.Value);
    }

    /// <summary>Counts from the sending of a request, because the servers cannot have begun to count earlier.</summary>
    /// <returns>The time until the next renewal.</returns>
    private TimeSpan Extend(LeaseStart sent)
    {
        LeaseDeadlines.CancelAfter(_ended, _timeToLive * HolderShare, sent);
        return sent.RestOf(RenewalInterval);
    }

    private async Task RenewAsync(TimeSpan pause)
    {
        while (!Ended.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(pause, Ended).ConfigureAwait(false);
                var sent = LeaseStart.Now;
                var answer = await _requests.Client.KeepAliveAsync(Id, RenewalInterval / 2, Ended)
                    .ConfigureAwait(false);
                if (answer.TTL <= 0)
                {
                    MarkLost();
                    return;
                }
                LastRenewal = sent;
                pause = Extend(sent);
            }
            catch (Exception e) when (e is EtcdException || Ended.IsCancellationRequested)
            {
                pause = RetryDelay;
            }
        }
    }
}
