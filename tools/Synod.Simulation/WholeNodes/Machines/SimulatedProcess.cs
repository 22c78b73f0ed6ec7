using Synod.Blobs;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Registers;
using Synod.Simulation.WholeNodes.Files;
using Synod.Storage.Disks;

namespace Synod.Simulation.WholeNodes.Machines;

/// <summary>One process on a simulated machine, as the code of a node sees it.</summary>
internal abstract class SimulatedProcess : Machine
{
    private static readonly DateTimeOffset WorldOrigin = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    protected SimulatedProcess(NodeMachine host)
    {
        Host = host;
        (Files, Time) = (new ProcessFiles(host.Disk, this), new Clocks(this));
    }

    public NodeMachine Host { get; }

    public override IFileSystem Files { get; }

    public override TimeProvider Time { get; }

    public override long MemoryBytes => Host.World.Options.MemoryBytes;

    public override int OpenFilesMax => 65_536;

    public override string Version => "simulated";

    /// <summary>The actor that has a turn; null in other code.</summary>
    public IActor? CurrentActor { get; set; }

    /// <summary>The reading of the wall clock when <see cref="Machine.Now"/> was zero.</summary>
    protected DateTimeOffset Origin { get; set; } = WorldOrigin;

    public override ulong NextRandom() => Host.Chance.Next();

    public override T Tune<T>(T options) => (T)(options switch
    {
        BlobEnvironment objects => Host.World.TuneObjects(Host, objects),
        RegisterEnvironment registers =>
            Host.World.Options.Tune(Host.World.TuneRegisters(this, registers), Host.World.Bug),
        _ => Host.World.Options.Tune(options!, Host.World.Bug),
    });

    /// <summary>Removes the drift from the wall clock, as NTP does.</summary>
    public void SetWallClock() => Origin = WorldOrigin + (Host.World.Scheduler.Now - Now);

    /// <summary>Whether the present caller waits for such a request without giving up its thread.</summary>
    public abstract bool Blocks(DiskOperation operation);

    /// <summary>Called before each change of a file.</summary>
    /// <exception cref="ProcessEndedException">The process has ended, perhaps just now.</exception>
    public abstract void MayEnd();

    /// <summary>Calls an action after a time on this process's clock.</summary>
    protected abstract void After(TimeSpan time, Action action);

    private sealed class Clocks(SimulatedProcess process) : TimeProvider
    {
        public override long TimestampFrequency => 1_000_000_000;

        public override long GetTimestamp() => process.Now.Nanoseconds;

        public override DateTimeOffset GetUtcNow() =>
            process.Origin + (process.Now - default(Instant)) + process.Host.ClockError;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new OneShot(process, () => callback(state));
            timer.Change(dueTime, period);
            return timer;
        }
    }

    private sealed class OneShot(SimulatedProcess process, Action fire) : ITimer
    {
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Check.That(period == Timeout.InfiniteTimeSpan);
            var change = ++_changes;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                process.After(dueTime, () => (change == _changes ? fire : null)?.Invoke());
            }
            return true;
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}

/// <summary>Unwinds the code of a process that has ended in the middle of its work on files.</summary>
#pragma warning disable CA1064 // It never leaves the simulator.
internal sealed class ProcessEndedException : Exception;
#pragma warning restore CA1064
