using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Synod.Api.Redis.Scripts;

/// <summary>Measures the processor time of the current thread. Time in which the thread does not run is not counted.</summary>
internal partial struct ProcessorTime
{
    /// <summary>The values of CLOCK_THREAD_CPUTIME_ID.</summary>
    private const int LinuxThreadClock = 3;
    private const int MacThreadClock = 16;
    private const int FreeBsdThreadClock = 14;

    /// <summary>The handle that means the calling thread on Windows.</summary>
    private const nint CurrentThread = -2;

    private readonly long _timestamp;
    private readonly TimeSpan _used;

    /// <summary>The elapsed time in which the thread is known not to have run.</summary>
    private TimeSpan _paused;

    private ProcessorTime(long timestamp, TimeSpan used) => (_timestamp, _used) = (timestamp, used);

    public static ProcessorTime Start() => new(Stopwatch.GetTimestamp(), Used());

    /// <summary>The elapsed time is never shorter, and reading it needs no system call. So it is checked first.</summary>
    public bool Exceeds(TimeSpan limit)
    {
        var elapsed = Stopwatch.GetElapsedTime(_timestamp);
        if (elapsed - _paused <= limit)
        {
            return false;
        }
        // Without this, every check after a pause would be a system call, and the checks would use up the limit.
        _paused = elapsed - (Used() - _used);
        return elapsed - _paused > limit;
    }

    private static TimeSpan Used()
    {
        if (OperatingSystem.IsWindows())
        {
            return GetThreadTimes(CurrentThread, out _, out _, out var kernel, out var user)
                ? new TimeSpan(kernel + user) : throw new InvalidOperationException("GetThreadTimes has failed");
        }
        var clock = OperatingSystem.IsMacOS() ? MacThreadClock
            : OperatingSystem.IsFreeBSD() ? FreeBsdThreadClock : LinuxThreadClock;
        return GetTime(clock, out var time) == 0
            ? TimeSpan.FromSeconds(time.Seconds) + new TimeSpan(time.Nanoseconds / TimeSpan.NanosecondsPerTick)
            : throw new InvalidOperationException("the system has no clock for the processor time of a thread");
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out TimeSpec time);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetThreadTimes(nint thread, out long created, out long ended, out long kernel, out long user);

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
