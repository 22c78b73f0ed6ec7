using System.Text;
using Synod.Registers.Queues;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>One owner of a lock, from its first request to its release. No other call has the same owner.</summary>
#pragma warning disable CA1001 // The application reads the token after the end, and the source holds no handle.
internal sealed class RegisterLock(ValueCalls calls, ReadOnlyMemory<byte> key, TimeSpan timeToLive)
#pragma warning restore CA1001
{
    private const int RenewalsPerTimeToLive = 3;
    private const int LateGrantsMax = 3;

    /// <summary>The holder gives up after this part of the time to live. The rest is for stopping its work.</summary>
    private const double HolderShare = 0.8;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(64);

    /// <summary>A waiter keeps its place although its timer is so late.</summary>
    private static readonly TimeSpan TimerSlack = TimeSpan.FromMilliseconds(30);

    private readonly ICallHost _host = calls.Host;
    private readonly CancellationTokenSource _ended = new();
    private readonly byte[] _owner =
        Encoding.ASCII.GetBytes($"{calls.Host.NextRandom():x16}{calls.Host.NextRandom():x16}");

    public ulong Token { get; private set; }

    /// <summary>Cancelled before another owner can get the lock. No callback may block.</summary>
    public CancellationToken Ended => _ended.Token;

    private TimeSpan RenewEvery => timeToLive / RenewalsPerTimeToLive;

    /// <summary>Asks for the lock once. If that is done, the renewals begin.</summary>
    public async Task<ValueAnswer> TryTakeAsync(Contender contender, CancellationToken cancellation)
    {
        var change = new ValueChange(ValueOperation.Lock) { TimeToLive = timeToLive, Contender = contender };
        for (var grants = 0; grants < LateGrantsMax; grants++)
        {
            var term = _host.BeginTerm();
            var answer = await calls.ChangeAsync(key, change, _owner, cancellation);
            if (answer.Status != ValueStatus.Done)
            {
                return answer;
            }
            // A later grant can have expired, or leaves no time for a renewal.
            if (term.RestOf(timeToLive / 2) > TimeSpan.Zero)
            {
                Token = answer.Version;
                // The renewals outlive the caller, so they must not keep its ambient state.
                using (ExecutionContext.SuppressFlow())
                {
                    _ = RenewAsync(Extend(term));
                }
                return answer;
            }
        }
        return ValueAnswer.Of(RegisterFailure.NoQuorum);
    }

    /// <summary>
    /// Asks until the lock is free. Behind a long holder it only reads, which needs no disk but keeps no place in the
    /// queue. So after each change of holders, it asks for twice as long as it has waited. Otherwise a holder that
    /// takes the lock again at once would always win.
    /// </summary>
    public async Task<ValueAnswer> TakeAsync(CancellationToken cancellation)
    {
        var id = _host.NextRandom();
        var pause = PauseMin;
        var roundTrip = TimeSpan.Zero;
        var holder = 0UL;
        var began = _host.Time.GetTimestamp();
        var asksUntil = TimeSpan.Zero;
        while (true)
        {
            var sent = _host.Time.GetTimestamp();
            var answer = await TryTakeAsync(new Contender(id, TimerSlack + (2 * (pause + roundTrip))), cancellation);
            if (answer.Status is not (ValueStatus.Conflict or ValueStatus.OutOfTurn))
            {
                return answer;
            }
            roundTrip = _host.Time.GetElapsedTime(sent);
            var waited = _host.Time.GetElapsedTime(began);
            if (answer.Version != holder)
            {
                holder = answer.Version;
                pause = PauseMin;
                asksUntil = waited + (2 * waited);
            }
            else if (pause < PauseMax)
            {
                pause *= 2;
            }
            await Task.Delay(pause, _host.Time, cancellation);
            if (pause == PauseMax && waited > asksUntil)
            {
                await WaitWhileHeldAsync(holder, cancellation);
            }
        }
    }

    /// <summary>Tells the holder, and then frees the lock. If that fails, the lock expires.</summary>
    public Task ReleaseAsync()
    {
        _ended.Cancel();
        return calls.ChangeAsync(key, new ValueChange(ValueOperation.Unlock), _owner, CancellationToken.None);
    }

    private async Task WaitWhileHeldAsync(ulong token, CancellationToken cancellation)
    {
        while (await calls.ReadAsync(key, cancellation) is { Status: ValueStatus.OtherKind, Version: > 0 } held
            && held.Version == token)
        {
            await Task.Delay(PauseMax, _host.Time, cancellation);
        }
    }

    /// <returns>The time until the next renewal.</returns>
    private TimeSpan Extend(ILockTerm term)
    {
        term.CancelAfter(_ended, timeToLive * HolderShare);
        return term.RestOf(RenewEvery);
    }

    private async Task RenewAsync(TimeSpan pause)
    {
        var change = new ValueChange(ValueOperation.Extend) { TimeToLive = timeToLive };
        while (true)
        {
            await Task.Delay(pause, _host.Time, Ended).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (Ended.IsCancellationRequested)
            {
                return;
            }
            var term = _host.BeginTerm();
            var answer = await calls.ChangeAsync(key, change, _owner, CancellationToken.None);
            pause = TakeRenewal(answer, term);
        }
    }

    private TimeSpan TakeRenewal(ValueAnswer answer, ILockTerm term)
    {
        // A late copy of the first request can take the lock again after another holder, with a new token.
        if (answer.Status == ValueStatus.Done && answer.Version == Token)
        {
            return Extend(term);
        }
        if (answer.Status != ValueStatus.Failed)
        {
            _ended.Cancel();
        }
        return PauseMax;
    }
}
