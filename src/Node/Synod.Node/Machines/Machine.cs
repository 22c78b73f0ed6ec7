using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Node.Machines;

/// <summary>
/// What a node gets from its process: files, time, chance and threads. The host has the real ones, and the simulator
/// derives them from its seed. Any thread may use it.
/// </summary>
internal abstract class Machine
{
    public abstract IFileSystem Files { get; }

    public abstract TimeProvider Time { get; }

    /// <summary>The monotonic time, as the turns of all actors get it.</summary>
    public abstract Instant Now { get; }

    /// <summary>The memory that the process may use.</summary>
    public abstract long MemoryBytes { get; }

    public abstract int OpenFilesMax { get; }

    /// <summary>The version of the program.</summary>
    public abstract string Version { get; }

    public abstract ulong NextRandom();

    /// <summary>Creates an actor, which can be woken before its start.</summary>
    /// <param name="name">Its name for the thread and the log.</param>
    /// <param name="turn">Processes the actor's inputs, and returns the time of its next timer.</param>
    /// <param name="failed">Gets the exception of a turn. The actor has no further turn.</param>
    /// <param name="role">What its thread does beside the turns.</param>
    public abstract IActor CreateActor(
        string name, Func<Instant, Instant> turn, Action<IActor, Exception> failed, ActorRole role = ActorRole.Plain);

    /// <summary>Blocks for a moment. Only code that runs beside no actor may call it.</summary>
    public abstract void Pause();

    /// <summary>Blocks a thread of the application for at most this time, if the machine has threads.</summary>
    public virtual void Wait(Task task, TimeSpan time)
    {
    }

    /// <summary>Returns an action that wakes once for requests that arrive together.</summary>
    /// <param name="wake">Wakes an actor.</param>
    /// <param name="onlyFromPool">Whether callers with a thread of their own wake at once.</param>
    public virtual Action Coalesce(Action wake, bool onlyFromPool = false) => wake;

    /// <summary>Sends the answers of an actor with <see cref="ActorRole.SendsAnswers"/>, which calls it.</summary>
    public virtual void SendAnswers()
    {
    }

    /// <summary>Runs an async method that the application has called, outside the context of that caller.</summary>
    public virtual Task RunAsync(Func<Task> method) => method();

    /// <summary>Asks once in each interval, until the answer is true.</summary>
    /// <param name="interval">At least a millisecond. The first question can come sooner.</param>
    /// <param name="isMet">Must not wait for a disk or a peer, because all such checks can share one thread.</param>
    /// <param name="stop">Cancels the task, but not during a question.</param>
    public virtual async Task PollAsync(TimeSpan interval, Func<bool> isMet, CancellationToken stop)
    {
        do
        {
            await Task.Delay(interval, Time, stop);
        }
        while (!isMet());
    }

    /// <summary>Lets a machine with other proportions change the sizes and times of a part.</summary>
    public virtual T Tune<T>(T options) => options;

    /// <summary>A cancelled <c>Task.Delay</c> itself would continue <c>Task.WhenAll</c> on the thread pool.</summary>
    public async Task DelayAsync(TimeSpan time, CancellationToken cancellation = default) =>
        await Task.Delay(time, Time, cancellation);
}
