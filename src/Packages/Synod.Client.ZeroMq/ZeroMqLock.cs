using Synod.Primitives.Leases;

namespace Synod.Client.ZeroMq;

/// <summary>
/// A lock that this process holds. Other clients wait in the order in which they came. If the process dies or loses the
/// cluster, the lock ends after its time to live.
/// </summary>
public sealed class ZeroMqLock : IAsyncDisposable
{
    private const int RenewalsPerTimeToLive = 3;

    /// <summary>
    /// The part of the time to live in which the lock counts as held. The rest is for clocks of different speed, and
    /// for the reaction of the program.
    /// </summary>
    private const double HeldPart = 0.9;

    private readonly ZeroMqClient _client;
    private readonly Frame _lease;
    private readonly TimeSpan _timeToLive;
    private readonly CancellationTokenSource _lost = new();

    /// <summary>Cancelled by the release or the loss. It has no callbacks of the application.</summary>
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationTokenRegistration _reportsLoss;
    private Task _renewing = Task.CompletedTask;
    private Task _watching = Task.CompletedTask;

    private ZeroMqLock(ZeroMqClient client, Frame lease, TimeSpan timeToLive)
    {
        (_client, _lease, _timeToLive) = (client, lease, timeToLive);
        // Not awaited, because a callback may wait for the release, or throw.
        _reportsLoss = _ended.Token.UnsafeRegister(_ => _ = _lost.CancelAsync(), null);
    }

    /// <summary>
    /// The fencing token. It is larger for each later owner. Give it to the resource that the lock protects, which then
    /// refuses requests with a smaller token than it has seen.
    /// </summary>
    public long FencingToken { get; private set; }

    /// <summary>
    /// Cancelled before another client can have the lock, because its lease could not be renewed. If a client deletes
    /// the key of the lock or revokes its lease, it is cancelled as soon as a server reports that.
    /// </summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Waits until this process has a lock.</summary>
    /// <param name="client">The client.</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="secondsToLive">The time after which the lock ends if this process dies; at least 2.</param>
    /// <param name="mode"><c>shared</c>, or the most holders at the same time.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<ZeroMqLock> AcquireAsync(
        ZeroMqClient client, string name, long secondsToLive = 10, string mode = "1",
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var asked = LeaseStart.Now;
        var grant = await client.CallAsync("grant", [secondsToLive], cancellationToken).ConfigureAwait(false);
        var held = new ZeroMqLock(client, grant[0], TimeSpan.FromSeconds((long)grant[1]));
        held._renewing = held.RenewAsync(asked);
        try
        {
            while (held.FencingToken == 0)
            {
                try
                {
                    var place = await client.CallAsync("lock", [name, held._lease, mode], cancellationToken)
                        .ConfigureAwait(false);
                    held.FencingToken = (long)place[0];
                    held._watching = held.WatchAsync(key: place[1]);
                }
                catch (RefusedException e) when (e.Reason == "waiting")
                {
                    // A request waits only for a short time. The place in the queue stays.
                }
            }
            return held;
        }
        catch
        {
            await held.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Releases the lock.</summary>
    public async ValueTask DisposeAsync()
    {
        _reportsLoss.Unregister();
        await _ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_renewing, _watching).ConfigureAwait(false);
        try
        {
            await _client.CallAsync("revoke", [_lease]).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RefusedException or ObjectDisposedException)
        {
            // The lease has ended, or it ends by itself.
        }
    }

    /// <summary>Renews the lease until the lock is released or lost.</summary>
    /// <param name="asked">
    /// When the lease was requested. Its time to live can begin then, long before the answer arrives.
    /// </param>
    private async Task RenewAsync(LeaseStart asked)
    {
        try
        {
            while (true)
            {
                LeaseDeadlines.CancelAfter(_ended, _timeToLive * HeldPart, asked);
                await Task.Delay(asked.RestOf(_timeToLive / RenewalsPerTimeToLive), _ended.Token)
                    .ConfigureAwait(false);
                var now = LeaseStart.Now;
                await _client.CallAsync("keep", [_lease], _ended.Token).ConfigureAwait(false);
                asked = now;
            }
        }
        catch (Exception e) when (e is OperationCanceledException or RefusedException or ObjectDisposedException)
        {
            // The lock was released, or the lease cannot be renewed.
        }
        finally
        {
            MarkLost();
        }
    }

    /// <summary>Another client can delete the key while the lease goes on.</summary>
    private async Task WatchAsync(Frame key)
    {
        var copy = new SubtreeCopy();
        copy.Replace(FencingToken, [new(key, new VersionedValue("", FencingToken))], []);
        try
        {
            await foreach (var update in SubtreeFollower.ContinueAsync(_client, key, copy, _ended.Token)
                .ConfigureAwait(false))
            {
                if (update.Value is null && update.Key.Bytes.Span.SequenceEqual(key.Bytes.Span))
                {
                    return;
                }
            }
        }
        catch (Exception e) when (e is OperationCanceledException or RefusedException or ObjectDisposedException)
        {
            // The lock was released, or its deletion would go unnoticed.
        }
        finally
        {
            MarkLost();
        }
    }

    /// <summary>Not asynchronously, because the loss would then wait for the thread pool.</summary>
    private void MarkLost() => _ended.Cancel();
}
