using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Simulation.Disk;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Storage.Disks;

namespace Synod.Simulation.WholeNodes.Machines;

/// <summary>
/// A process whose actors, timers and async methods are events of the scheduler. As on a thread pool, continuations can
/// overtake each other. None runs after the process has ended.
/// </summary>
internal sealed class TimedProcess : SimulatedProcess, IActorProcess
{
    public const double ClockRateMin = 1 - (DriftPartsPerMillionMax / 1e6);

    private const int DriftPartsPerMillionMax = 300;

    private readonly Context _context;
    private readonly Dictionary<string, int> _actorsByName = [];
    private readonly int _thread = Environment.CurrentManagedThreadId;

    public TimedProcess(NodeMachine host)
        : base(host)
    {
        _context = new Context(this);
        Clock = new DriftingClock(
            Scheduler.Now, host.Chance.Between(-DriftPartsPerMillionMax, DriftPartsPerMillionMax), TimeSpan.Zero);
        Origin += Scheduler.Now - default(Instant);
    }

    public override Instant Now => Clock.Read(Scheduler.Now);

    public bool IsRunning { get; set; } = true;

    public bool IsPaused => false;

    public int MachineIndex => Host.Index;

    public Scheduler Scheduler => Host.World.Scheduler;

    public DriftingClock Clock { get; }

    public override IActor CreateActor(
        string name, Func<Instant, Instant> turn, Action<IActor, Exception> failed, ActorRole role = ActorRole.Plain)
    {
        var number = _actorsByName.GetValueOrDefault(name);
        _actorsByName[name] = number + 1;
        return new TimedActor(this, name, turn, failed) { Number = number };
    }

    public override void Pause() => throw new InvalidOperationException("A running node must not block.");

    /// <summary>Outside of actors, the node writes small files and restored snapshots without a pause.</summary>
    public override bool Blocks(DiskOperation operation) => CurrentActor is null
        && operation is DiskOperation.ReplaceWhole or DiskOperation.AppendAside or DiskOperation.FinishAside;

    public override void MayEnd()
    {
        if (IsRunning)
        {
            Host.CountFileChange();
        }
        if (!IsRunning)
        {
            throw new ProcessEndedException();
        }
        MayFailActor();
        if (CurrentActor is TimedActor { WritesChunks: true } actor
            && (Host.FailsChunkWrites || actor.ChunkDisk.FailsWrites))
        {
            throw new IOException($"{SimulatedDisk.FaultText}: input/output error");
        }
    }

    /// <exception cref="ActorFailedException">The present actor is <see cref="NodeMachine.FailingActor"/>.</exception>
    public void MayFailActor()
    {
        if (Host.FailingActor is { } name && name == CurrentActor?.Name)
        {
            Host.FailingActor = null;
            throw new ActorFailedException();
        }
    }

    public TimeSpan TurnLatency() => Host.Chance.Between(
        TimeSpan.FromMicroseconds(2), TimeSpan.FromMicroseconds(Host.Chance.OneIn(64) ? 2000 : 60));

    public void AfterTurn(string actor)
    {
    }

    /// <summary>Starts an async method within the process. Its exception ends the world.</summary>
    public void Start(Func<Task> routine) => After(TimeSpan.Zero, async () => await routine());

    /// <summary>Runs code within the process, unless that has ended.</summary>
    public void Run(Action action, IActor? actor = null)
    {
        if (!IsRunning)
        {
            return;
        }
        var (outer, outerActor) = (SynchronizationContext.Current, CurrentActor);
        SynchronizationContext.SetSynchronizationContext(_context);
        CurrentActor = actor;
        try
        {
            action();
        }
        catch (ProcessEndedException) when (!IsRunning)
        {
            // The machine has taken note of the end.
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
            CurrentActor = outerActor;
        }
    }

    protected override void After(TimeSpan time, Action action)
    {
        if (Environment.CurrentManagedThreadId != _thread)
        {
            // An exception on this thread would reach no test.
            Environment.FailFast("A continuation has left the simulator for the thread pool.");
        }
        var due = Clock.WhenShows(Now + time);
        Scheduler.At((due > Scheduler.Now ? due : Scheduler.Now) + TurnLatency(), () => Run(action));
    }

    private sealed class Context(TimedProcess process) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => process.After(TimeSpan.Zero, () => d(state));
    }
}
