using System.Diagnostics;
using Synod.Client.Etcd;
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
    private long _extended;

    /// <summary>Begins to renew a lease.</summary>
    /// <param name="requests">The servers.</param>
    /// <param name="granted">The answer that created the lease.</param>
    /// <param name="sent">When its request was sent, as a timestamp of <see cref="Stopwatch"/>.</param>
    public RenewedLease(Requests requests, LeaseGrantResponse granted, long sent)
    {
        _requests = requests;
        _timeToLive = TimeSpan.FromSeconds(granted.TTL);
        _revoked = new Lazy<Task>(() => requests.TryRevokeAsync(Id, CancellationToken.None));
        Id = granted.ID;
        _extended = sent;
        CancelAtEnd(_lost);
        LeaseDeadlines.Add(this);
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

    public TimeSpan RenewalInterval => _timeToLive / RenewalsPerTimeToLive;

    /// <summary>The time until the holder gives up, unless a renewal succeeds.</summary>
    public TimeSpan TimeLeft => RestOf(_timeToLive * HolderShare, Volatile.Read(ref _extended));

    /// <summary>Cancels a source when the lease ends. Its callbacks cannot delay those of other sources.</summary>
    public CancellationTokenRegistration CancelAtEnd(CancellationTokenSource source) =>
        Ended.UnsafeRegister(source => _ = CancelAsync((CancellationTokenSource)source!), source);

    /// <summary>Stops the renewals and tells the holders.</summary>
    public void MarkLost() => _ended.Cancel();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        MarkLost();
        return new ValueTask(_revoked.Value);
    }

    private static TimeSpan RestOf(TimeSpan time, long began) =>
        TimeSpan.FromTicks(Math.Max(0, (time - Stopwatch.GetElapsedTime(began)).Ticks));

    /// <summary>A blocked thread pool may be why the time is over. The callbacks then need another thread.</summary>
    private Task CancelAsync(CancellationTokenSource source) => TimeLeft > TimeSpan.Zero
        ? source.CancelAsync()
        : Task.Factory.StartNew(
            source.Cancel, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Counts from the sending of a request, because the servers cannot have begun to count earlier.</summary>
    /// <returns>The time until the next renewal.</returns>
    private TimeSpan Extend(long sent)
    {
        Volatile.Write(ref _extended, sent);
        return RestOf(RenewalInterval, sent);
    }

    private async Task RenewAsync(TimeSpan pause)
    {
        while (!Ended.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(pause, Ended).ConfigureAwait(false);
                var sent = Stopwatch.GetTimestamp();
                var answer = await _requests.Client.KeepAliveAsync(Id, RenewalInterval / 2, Ended)
                    .ConfigureAwait(false);
                if (answer.TTL <= 0)
                {
                    MarkLost();
                }
                pause = Extend(sent);
            }
            catch (Exception e) when (e is EtcdException || Ended.IsCancellationRequested)
            {
                pause = RetryDelay;
            }
        }
    }
}
