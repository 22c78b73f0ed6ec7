using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Proofs;
using Synod.Node.Stores.Logs;
using Synod.Node.Strength;
using Synod.Paxos;

namespace Synod.Node.Stores.Groups;

/// <summary>
/// Opens a group again after a <see cref="StateStorageException.IsTemporary">temporary</see> fault. The
/// group then recovers from its files, as after a crash of the process. A group that has waited for its
/// <see cref="FirstSlots">first slot</see> opens again too.
/// </summary>
/// <param name="first">The opened group.</param>
/// <param name="options">Its code.</param>
/// <param name="context">The node.</param>
internal sealed class GroupSupervisor(GroupHost first, GroupOptions options, StoreContext context)
    : IRemovableStore, IStoreShortage
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);

    /// <summary>The pause doubles up to this time, because each attempt applies the end of the log again.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(16);

    private readonly ILogger _log = first.Log;

    /// <summary>The other groups continue after an exception.</summary>
    private readonly Loops _loops = new(context.Machine, e => first.Log.GroupStopped(first.Name, e.ToString()));
    private volatile GroupHost _current = first;
    private volatile bool _isStopped;
    private TimeSpan _pause = PauseMin;

    /// <summary>The running group, or the last one that has stopped.</summary>
    public GroupHost Current => _current;

    /// <inheritdoc/>
    public StoreStatus Status => _current.Copy.Check();

    /// <inheritdoc/>
    public StoreWork Work => StoreWork.Of(_current.Node);

    /// <inheritdoc/>
    public IReadOnlyList<StoreProbe> Probes => _current.Probes;

    /// <inheritdoc/>
    public bool IsDiskFull => _current.Node.Status.NoSpace is not null;

    /// <inheritdoc/>
    public Task TransferLeadershipAsync() =>
        LeadershipTransfer.RunAsync(context.Machine, _current.Node, context.Settings.ElectionTimeout);

    /// <inheritdoc/>
    public long EstimateBytes() =>
        Math.Max(LogPart.EstimateBytes(_current.Node), context.Machine.Files.BytesBelow(_current.StateDirectory));

    /// <inheritdoc/>
    public Task<string> SaveAsync(ArchiveWriter archive) => LogPart.SaveAsync(_current.Node, archive);

    /// <inheritdoc/>
    public void Stop()
    {
        _isStopped = true;
        // Either this thread sees a new node, or the thread that has opened it sees the flag.
        Interlocked.MemoryBarrier();
        _current.Node.Stop();
    }

    /// <inheritdoc/>
    public void Start()
    {
        _current.Start();
        _loops.Start(SuperviseAsync);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync();
        await _current.DisposeAsync();
    }

    /// <inheritdoc/>
    public async Task RemoveAsync()
    {
        Stop();
        await DisposeAsync();
        context.Links.Share().Close(options.Number);
        lock (context.Following)
        {
            context.Board.Forget(options.Number);
        }
        GroupKind.Delete(context.Machine.Files, context.Settings.DataDirectory, options.StoreName);
    }

    private async Task SuperviseAsync(CancellationToken stopping)
    {
        for (var started = context.Machine.Now; await AwaitReopeningAsync(stopping); started = context.Machine.Now)
        {
            _pause = context.Machine.Now - started > PauseMax ? PauseMin : _pause;
            if (!await _current.CloseAsync())
            {
                _log.GroupStopped(_current.Name, "one of its threads does not end");
                return;
            }
            Interlocked.Exchange(ref _current, await OpenAgainAsync(stopping));
            if (_isStopped)
            {
                Stop();
                return;
            }
            _current.Start();
            if (!_current.HasFault)
            {
                _log.GroupRunsAgain(_current.Name);
            }
        }
    }

    /// <returns>False after a fault that is final.</returns>
    private async Task<bool> AwaitReopeningAsync(CancellationToken stopping)
    {
        if (!_current.AwaitsFirstSlot)
        {
            return await _current.AwaitFaultAsync(stopping);
        }
        await context.FirstSlots.AgreeAsync(options.Number, context.Keys, stopping);
        _current.Node.Stop();
        return true;
    }

    private async Task<GroupHost> OpenAgainAsync(CancellationToken stopping)
    {
        while (true)
        {
            await context.Machine.DelayAsync(_pause, stopping);
            _pause = _pause < PauseMax ? _pause * 2 : PauseMax;
            try
            {
                return await GroupHost.OpenAsync(options, context, stopping);
            }
            catch (Exception e) when (
                e is not (OperationCanceledException or InvariantViolatedException) && !DamagedFiles.IsDamage(e))
            {
                _log.GroupPaused(_current.Name, e.Message);
            }
        }
    }
}
