using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Simulation.Disk;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Storage.Recovery;

namespace Synod.Simulation.WholeNodes.Host;

/// <summary>One store in a process. Its actors have no turns before <see cref="Start"/>.</summary>
internal abstract class HostedStore(NodeProcess process, StoreName name) : IActorProcess, IDiskProcess
{
    private bool _isStarted;

    public StoreName Name => name;

    public abstract StoreStatus Status { get; }

    public bool IsRunning => _isStarted && !IsDead;

    public bool IsDead => process.IsClosed;

    public bool IsPaused => false;

    public bool HadDiskFault { get; set; }

    public int MachineIndex => process.MachineIndex;

    public Scheduler Scheduler => process.Scheduler;

    public DriftingClock Clock => process.Clock;

    public NodeProcess Process => process;

    /// <summary>Recovers the store from its files.</summary>
    public abstract Task OpenAsync();

    public void Start()
    {
        _isStarted = true;
        Wake();
    }

    /// <summary>Acknowledges nothing from now on.</summary>
    public abstract void Stop();

    /// <summary>The member list has changed.</summary>
    public virtual void MembersChanged()
    {
    }

    public abstract void Completed(SimulatedDisk disk);

    public TimeSpan TurnLatency() => process.TurnLatency();

    public void AfterTurn(string actor)
    {
    }

    public void Requested(in DiskRequest request)
    {
    }

    protected abstract void Wake();

    protected SimulatedDisk OpenDisk() => process.Machine.Schedule.Open(process.Machine.Disk[name], this);

    protected async Task CompleteAsync(JournalOpening opening)
    {
        while (!opening.Step())
        {
            await process.Routines.DelayAsync(1);
        }
    }
}
