using System.Security.Cryptography;
using Synod.Hosting.Limits;
using Synod.Hosting.Product;
using Synod.Hosting.Threads;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Memory;

namespace Synod.Hosting.Machines;

/// <summary>The real files, clocks and threads of this process.</summary>
internal sealed class LocalMachine : Machine
{
    private readonly MonotonicClock _clock = new();
    private readonly SharedTicks _ticks;

    /// <param name="files">Keeps the files of the node in memory, or null.</param>
    public LocalMachine(MemoryMedium? files = null)
    {
        _ticks = new SharedTicks(_clock);
        Files = new LocalFileSystem(files);
    }

    public override IFileSystem Files { get; }

    public override TimeProvider Time => TimeProvider.System;

    public override Instant Now => _clock.Now;

    public override long MemoryBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public override int OpenFilesMax => OpenFilesLimit.Read();

    public override string Version => ProductVersion.Text;

    /// <summary>
    /// Lets an actor read its clients between its turns (docs/internals/threads.md). It is null without such an actor,
    /// and on unsupported systems. The actor disposes it.
    /// </summary>
    public SocketPoller? Poller { get; private set; }

    public override ulong NextRandom() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    public override IActor CreateActor(
        string name, Func<Instant, Instant> turn, Action<IActor, Exception> failed, ActorRole role = ActorRole.Plain) =>
        new PumpThread(
            name, _clock, role == ActorRole.SendsAnswers ? InBurst(turn) : turn, failed,
            role == ActorRole.ReadsClients ? Poller = SocketPoller.TryCreate() : null);

    public override void Wait(Task task, TimeSpan time) => task.Wait(time);

    public override void Pause() => Thread.Sleep(1); // Offline tools poll the disk, and no actor is there to be woken.

    public override Task RunAsync(Func<Task> method) => Task.Run(method);

    public override Task PollAsync(TimeSpan interval, Func<bool> isMet, CancellationToken stop) =>
        _ticks.PollAsync(interval, isMet, stop);

    public override void SendAnswers() => Burst.WakeNow();

    public override Action Coalesce(Action wake, bool onlyFromPool = false)
    {
        Action later = new CoalescedWake(wake).Request;
        // Only a request from the thread pool can have others queued behind it, which share its wake.
        return onlyFromPool ? () => (Thread.CurrentThread.IsThreadPoolThread ? later : wake)() : later;
    }

    private static Func<Instant, Instant> InBurst(Func<Instant, Instant> turn) => now =>
    {
        using (Burst.Begin())
        {
            return turn(now);
        }
    };
}
