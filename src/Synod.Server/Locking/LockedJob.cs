using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;
using Synod.Client;
using Synod.Client.Coordination;
using Synod.Client.Etcd;
using Synod.Server.Actions;
using Synod.Server.CommandLine;

namespace Synod.Server.Locking;

internal sealed record LockOptions(
    string Name, IReadOnlyList<byte[]> Command, TimeSpan TimeToLive, TimeSpan? OncePer, bool Waits, bool KeepsUser);

/// <summary>One call of <c>synod lock</c>: it takes the lock, runs the command, and releases the lock.</summary>
internal sealed class LockedJob(SynodClient client, LockOptions options, TextWriter error)
{
    private const int NoSuchFile = 2;

    /// <summary>Without an answer in this time, the lock ends with its lease.</summary>
    private static readonly TimeSpan ReleaseMax = TimeSpan.FromSeconds(3);

    /// <summary>How often a waiting call checks whether another machine has taken its run.</summary>
    private static readonly TimeSpan RecheckEvery = TimeSpan.FromSeconds(1);

    private readonly PendingSignals _signals = new();
    private LastRun? _lastRun;

    public async Task<int> RunAsync()
    {
        var signalled = new CancellationTokenSource(); // The handler uses it until the process ends.
        Signals.Handle(signal =>
        {
            _signals.Add(signal);
            _ = signalled.CancelAsync();
        });
        var exitCode = await TryRunAsync(signalled.Token).ConfigureAwait(false);
        // After an unexpected exception, processes may still run. So only this path releases the lock.
        await client.DisposeAsync().AsTask().WaitAsync(ReleaseMax, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (exitCode == LockExit.OfSignal(Signals.Interrupt) && signalled.IsCancellationRequested
            && ProcessTree.Self.IsInForeground)
        {
            Signals.EndBy(Signals.Interrupt); // After a mere exit code, bash continues its script despite Ctrl-C.
        }
        return exitCode;
    }

    private async Task<int> TryRunAsync(CancellationToken signalled)
    {
        try
        {
            if (options.OncePer is { } period)
            {
                _lastRun = await LastRun.OpenAsync(client, options.Name, period, signalled).ConfigureAwait(false);
            }
            var held = await AcquireWhileDueAsync(signalled).ConfigureAwait(false);
            if (!await IsDueAsync(signalled).ConfigureAwait(false))
            {
                await _lastRun!.RecordSkipAsync().ConfigureAwait(false);
                return Skip(ExitCode.Ok, "this period has had its run. To repeat it, leave out --once-per");
            }
            signalled.ThrowIfCancellationRequested();
            return held is null
                ? Skip(LockExit.Busy, $"another client holds the lock {options.Name}")
                : Explain(await RunUnderAsync(held).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (signalled.IsCancellationRequested)
        {
            return LockExit.OfSignal(_signals.Take()[0]);
        }
        catch (Exception e) when (e is SynodException or EtcdException or UserErrorException or Win32Exception)
        {
            return Fail(LockExit.Failed, $"the command was not started: {e.Message}");
        }
    }

    private async Task<Ownership?> AcquireWhileDueAsync(CancellationToken signalled)
    {
        var patience = options.Waits ? Timeout.InfiniteTimeSpan : TimeSpan.Zero;
        Task<Ownership?>? entry = null;
        while (await IsDueAsync(signalled).ConfigureAwait(false))
        {
            entry ??= client.Queue.TryEnterAsync(options.Name, default, OwnershipMode.Exclusive, patience, signalled);
            await Task.WhenAny(entry, Task.Delay(RecheckEvery, CancellationToken.None)).ConfigureAwait(false);
            if (entry.IsCompleted)
            {
                return await entry.ConfigureAwait(false);
            }
        }
        return null;
    }

    private Task<bool> IsDueAsync(CancellationToken signalled) =>
        _lastRun?.IsDueAsync(signalled) ?? Task.FromResult(true);

    private async Task<GuardReport> RunUnderAsync(Ownership held)
    {
        if (_lastRun is not null)
        {
            var isClaimed = await _lastRun.ClaimAsync(held).ConfigureAwait(false);
            if (!isClaimed)
            {
                return new(RunEnd.LostBeforeStart);
            }
        }
        return await Task.Factory.StartNew(
            new GuardedRun(options, held, _signals).Run, CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default).ConfigureAwait(false);
    }

    private int Explain(GuardReport report) => report.End switch
    {
        RunEnd.Exited when report.LeftBehind.Length > 0 => Fail(
            report.Code,
            $"ended what the command had left running: {report.LeftBehind}. Start a daemon through systemctl instead"),
        RunEnd.Exited => report.Code,
        RunEnd.Lost => Fail(LockExit.Lost, $"the lock {options.Name} was lost, so the command was ended"),
        RunEnd.LostBeforeStart => Fail(LockExit.Failed, $"the lock {options.Name} was lost before the command started"),
        RunEnd.NotStarted => Fail(
            report.Code == NoSuchFile ? LockExit.NotFound : LockExit.CannotRun,
            $"cannot run {Encoding.UTF8.GetString(options.Command[0])}: {Marshal.GetPInvokeErrorMessage(report.Code)}"),
        _ => Fail(LockExit.Lost, $"{LockGuard.Name} has ended with code {report.Code}, so the command was ended"),
    };

    /// <summary>Only a terminal gets the reason, because cron would mail it every day.</summary>
    private int Skip(int exitCode, string reason) => Console.IsErrorRedirected ? exitCode : Fail(exitCode, reason);

    private int Fail(int exitCode, string reason)
    {
        error.WriteLine($"synod: {reason}");
        return exitCode;
    }
}
