using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Synod.Hosting.Logging;
using Synod.Paxos;
using Synod.Storage.Identity;
using Synod.Storage.Recovery;

namespace Synod.Hosting;

/// <summary>
/// Opens a group again after a <see cref="Contracts.StateStorageException.IsTemporary">temporary</see> fault. The
/// group then recovers from its files, as after a crash of the process.
/// </summary>
/// <param name="first">The opened group.</param>
/// <param name="open">Opens the group again.</param>
/// <param name="log">The log of the group.</param>
internal sealed class GroupSupervisor(GroupHost first, Func<CancellationToken, Task<GroupHost>> open, ILogger log)
    : IAsyncDisposable
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);

    /// <summary>The pause doubles up to this time, because each attempt applies the end of the log again.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(16);

    private readonly CancellationTokenSource _stopping = new();
    private volatile GroupHost _current = first;
    private Task _supervision = Task.CompletedTask;
    private TimeSpan _pause = PauseMin;

    /// <summary>The running group, or the last one that has stopped.</summary>
    public GroupHost Current => _current;

    /// <summary>Starts the group.</summary>
    public void Start()
    {
        _current.Start();
        _supervision = SuperviseAsync(_stopping.Token);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _supervision.ConfigureAwait(false);
        await _current.DisposeAsync().ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task SuperviseAsync(CancellationToken stopping)
    {
        try
        {
            var started = Stopwatch.GetTimestamp();
            while (await _current.Faulted.WaitAsync(stopping).ConfigureAwait(false))
            {
                _pause = Stopwatch.GetElapsedTime(started) > PauseMax ? PauseMin : _pause;
                if (!await _current.CloseAsync().ConfigureAwait(false))
                {
                    log.GroupStopped(_current.Name, "one of its threads does not end");
                    return;
                }
                _current = await OpenAgainAsync(stopping).ConfigureAwait(false);
                _current.Start();
                started = Stopwatch.GetTimestamp();
                if (!_current.Faulted.IsCompleted)
                {
                    log.GroupRunsAgain(_current.Name);
                }
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The node stops.
        }
#pragma warning disable CA1031 // The exception is logged, and the other groups continue.
        catch (Exception e)
#pragma warning restore CA1031
        {
            log.GroupStopped(_current.Name, e.ToString());
        }
    }

    private async Task<GroupHost> OpenAgainAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(_pause, stopping).ConfigureAwait(false);
            _pause = _pause < PauseMax ? _pause * 2 : PauseMax;
            try
            {
                return await open(stopping).ConfigureAwait(false);
            }
            catch (Exception e) when (e is not (OperationCanceledException or InvariantViolatedException
                or DirectoryRefusedException { IsDamage: true } or JournalRefusedException { IsDamage: true }))
            {
                log.GroupPaused(_current.Name, e.Message);
            }
        }
    }
}
