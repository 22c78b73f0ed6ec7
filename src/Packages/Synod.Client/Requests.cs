using System.Diagnostics;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Client.Hosting;
using Synod.Client.Keys;
using Synod.Protocol.Etcd;

namespace Synod.Client;

/// <summary>
/// Sends requests until their time limit. A read is repeated after any failure of a server. A change is repeated only
/// if it certainly was not made, for example while a new leader is elected.
/// </summary>
internal sealed class Requests(EtcdClient client, SynodClientOptions options)
{
    /// <summary>A server that hangs must not take the whole time of a read.</summary>
    private const int AttemptsPerTimeout = 3;

    /// <summary>A late attempt still gets this part of the timeout. With less, its outcome is often unknown.</summary>
    private const double AttemptShareMin = 0.1;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMilliseconds(100);

    /// <summary>If a server cancels a watch for one of these reasons, a new watch can continue it.</summary>
    private static readonly string[] TransientReasons = ["too slow", "too many requests", "stopped", "timed out"];

    private readonly bool _hasOneServer = client.Endpoints.Count() == 1;
    private volatile bool _isClosed;

    public TimeSpan Timeout => options.RequestTimeout;

    public EtcdClient Client => client;

    /// <summary>The only server gets the whole time. Otherwise a slow answer would be discarded each time.</summary>
    private TimeSpan AttemptMax => _hasOneServer ? Timeout : Timeout / AttemptsPerTimeout;

    /// <summary>Reads from any server.</summary>
    /// <exception cref="SynodException">No server answered in time, or the request was refused.</exception>
    public async Task<T> ReadAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, CancellationToken cancellation)
    {
        try
        {
            return await TryReadAsync(method, cancellation).ConfigureAwait(false);
        }
        catch (EtcdException e)
        {
            throw Translate(e);
        }
    }

    /// <summary>Reads from any server.</summary>
    /// <exception cref="EtcdException">No server answered in time, or the request was refused.</exception>
    public Task<T> TryReadAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, CancellationToken cancellation) =>
        RepeatAsync(method, isChange: false, AttemptMax, static e => e.IsServerFailure, cancellation);

    /// <summary>Makes a change at most once.</summary>
    /// <exception cref="EtcdException">The change was not made, or this is not known.</exception>
    public Task<T> ChangeAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, CancellationToken cancellation) =>
        RepeatAsync(
            method, isChange: true, Timeout, static e => e.Outcome == RequestOutcome.NotDone && e.IsServerFailure,
            cancellation);

    /// <summary>Makes a change that can run several times with the same effect.</summary>
    /// <exception cref="EtcdException">The change was refused, or no server answered in time.</exception>
    public Task<T> ChangeRepeatedlyAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, CancellationToken cancellation,
        Action? outcomeUnknown = null) =>
        RepeatAsync(
            method, isChange: true, AttemptMax,
            e =>
            {
                if (e.Outcome == RequestOutcome.Unknown)
                {
                    outcomeUnknown?.Invoke();
                }
                return e.IsServerFailure;
            },
            cancellation);

    /// <summary>Removes a key or a lease that would also expire by itself.</summary>
    /// <returns>Whether a server confirmed it.</returns>
    public async Task<bool> TryCleanUpAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, CancellationToken cancellation)
    {
        try
        {
            await ChangeRepeatedlyAsync(method, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is EtcdException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>
    /// Watches a range until it is cancelled. When a server fails, the watch continues at another one, without a gap
    /// and without a repetition. If the store no longer has the next changes, a last response reports the compaction.
    /// </summary>
    /// <param name="range">The keys.</param>
    /// <param name="from">The first revision; 0 for changes from now on.</param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <exception cref="SynodException">The watch could not begin in time, or a server refused it.</exception>
    public async IAsyncEnumerable<WatchResponse> WatchAsync(
        KeyRange range, long from, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        var isEstablished = false;
        var continuity = new WatchContinuity(this, range, from);
        var next = new WatchCreateRequest
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            StartRevision = from,
            ProgressNotify = true,
        };
        for (var delay = RetryDelay; ; delay = Longer(delay))
        {
            cancellation.ThrowIfCancellationRequested();
            var responses = client.WatchAsync(next, cancellation, continuity.TakeHeaders)
                .GetAsyncEnumerator(cancellation);
            await using (responses.ConfigureAwait(false))
            {
                while (await NextAsync(responses, () => isEstablished || Stopwatch.GetElapsedTime(began) < Timeout)
                    .ConfigureAwait(false) is { } response)
                {
                    if (response.CompactRevision > 0)
                    {
                        yield return response;
                        yield break;
                    }
                    if (response.Canceled)
                    {
                        ThrowUnlessTransient(response.CancelReason);
                        break;
                    }
                    if (await continuity.ContinuesAsync(response, cancellation).ConfigureAwait(false) is not { } fits)
                    {
                        break;
                    }
                    if (!fits)
                    {
                        yield return WatchContinuity.Broken;
                        yield break;
                    }
                    (isEstablished, delay) = (true, RetryDelay);
                    next.StartRevision = EtcdClient.NextRevision(next.StartRevision, response);
                    yield return response;
                }
            }
            await Task.Delay(delay, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Refuses further requests. The owner then closes the connections, which ends the open ones.</summary>
    public void Close() => _isClosed = true;

    /// <summary>The exception for applications, after a request that they can repeat without harm.</summary>
    public Exception Translate(EtcdException failure) =>
        _isClosed ? Closed() : new SynodException(Explained(failure), failure);

    /// <summary>The exception for applications, after <see cref="ChangeAsync"/>.</summary>
    public Exception TranslateChange(EtcdException failure) => failure.Outcome == RequestOutcome.Unknown
        ? new SynodException(Explained(failure), failure) { IsOutcomeUnknown = true }
        : Translate(failure);

    private static ObjectDisposedException Closed() => new(typeof(SynodClient).FullName);

    private static TimeSpan Longer(TimeSpan delay) => delay * 2 < RetryDelayMax ? delay * 2 : RetryDelayMax;

    private static void ThrowUnlessTransient(string reason)
    {
        if (!TransientReasons.Any(transient => reason.Contains(transient, StringComparison.Ordinal)))
        {
            throw new SynodException("the server ended the watch: " + ServerTexts.Plain(reason));
        }
    }

    private string Explained(EtcdException failure) => ServerTexts.Plain(failure.Message)
        + (failure.IsServerFailure && options.Explain() is { } reason ? $"; {reason}" : "");

    /// <summary>The next response; null if the watch must begin again.</summary>
    private async Task<WatchResponse?> NextAsync(IAsyncEnumerator<WatchResponse> responses, Func<bool> mayRetry)
    {
        try
        {
            return await responses.MoveNextAsync().ConfigureAwait(false) ? responses.Current : null;
        }
        catch (EtcdException e)
        {
            return e.IsServerFailure && mayRetry() ? null : throw Translate(e);
        }
        catch (ObjectDisposedException)
        {
            return _isClosed ? throw Closed() : null;
        }
    }

    private async Task<T> RepeatAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, bool isChange, TimeSpan attemptMax,
        Func<EtcdException, bool> mayRepeat, CancellationToken cancellation)
    {
        using var activity = ClientMetrics.StartRequest();
        var began = Stopwatch.GetTimestamp();
        TimeSpan Limit() => TimeSpan.FromTicks(Math.Clamp(
            (Timeout - Stopwatch.GetElapsedTime(began)).Ticks, (Timeout * AttemptShareMin).Ticks, attemptMax.Ticks));
        for (var delay = RetryDelay; ; delay = Longer(delay))
        {
            cancellation.ThrowIfCancellationRequested();
            ObjectDisposedException.ThrowIf(_isClosed, typeof(SynodClient));
            try
            {
                var answer = await client.CallAnyAsync(method, isChange, cancellation, Limit).ConfigureAwait(false);
                ClientMetrics.RecordRequest(began, "done");
                return answer;
            }
            catch (EtcdException e) when (mayRepeat(e) && Stopwatch.GetElapsedTime(began) + delay < Timeout)
            {
                await Task.Delay(delay, cancellation).ConfigureAwait(false);
            }
            catch (EtcdException e)
            {
                ClientMetrics.RecordRequest(began, e.Outcome == RequestOutcome.NotDone ? "not_done" : "unknown");
                throw;
            }
        }
    }
}
