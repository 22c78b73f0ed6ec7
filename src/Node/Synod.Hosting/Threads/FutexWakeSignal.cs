using System.Runtime.InteropServices;

namespace Synod.Hosting.Threads;

/// <summary>
/// A wake signal with a Linux futex. Setting it is one atomic exchange, and one system call if the thread sleeps. The
/// events of the .NET runtime use a lock, and a thread that is woken while the lock is held has to sleep a second time.
/// See Drepper, <i>Futexes Are Tricky</i> (2011): the kernel compares the word again before a thread sleeps, so no
/// signal is lost in between.
/// </summary>
internal sealed partial class FutexWakeSignal : WakeSignal
{
    private const int WaitPrivate = 0 | 128;
    private const int WakePrivate = 1 | 128;

    private const int Clear = 0;
    private const int Signaled = 1;
    private const int Sleeping = -1;

    private static readonly nint Number = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 202,
        Architecture.Arm64 => 98,
        _ => 0,
    };

    private int _word;

    /// <summary>Whether this system has the system call.</summary>
    public static bool IsSupported => OperatingSystem.IsLinux() && Number != 0;

    /// <inheritdoc/>
    public override void Set()
    {
        if (Interlocked.Exchange(ref _word, Signaled) == Sleeping)
        {
            // Only one thread sleeps here. An error can only mean that it is already awake.
            syscall(Number, ref _word, WakePrivate, 1, 0);
        }
    }

    /// <inheritdoc/>
    public override void Reset() => Interlocked.Exchange(ref _word, Clear);

    /// <inheritdoc/>
    public override void Wait(TimeSpan timeout)
    {
        if (Interlocked.CompareExchange(ref _word, Sleeping, Clear) == Clear)
        {
            var time = new Timespec(
                timeout.Ticks / TimeSpan.TicksPerSecond,
                timeout.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick);
            // The result does not matter. After a wake, a timeout or an interruption the thread checks its work
            // anyway.
            syscall(Number, ref _word, WaitPrivate, Sleeping, in time);
            Interlocked.CompareExchange(ref _word, Clear, Sleeping);
        }
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        // There is nothing to release.
    }

    // The word cannot move while a thread sleeps on it, because the call pins references.
    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint syscall(nint number, ref int word, int operation, int value, in Timespec time);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint syscall(nint number, ref int word, int operation, int value, nint noTime);

    private readonly record struct Timespec(long Seconds, long Nanoseconds);
}
