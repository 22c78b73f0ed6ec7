using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Synod.Contracts;

namespace Synod.Hosting.Threads;

/// <summary>
/// A wake signal whose thread also watches sockets, with Linux's epoll. So an actor reads its clients between its
/// turns. A request needs no thread switch, and all requests that arrive during a turn share the next one.
/// </summary>
internal sealed partial class SocketPoller : WakeSignal
{
    private const int CloseOnExec = 0x80000;
    private const int AddOperation = 1;
    private const uint Readable = 0x1;
    private const uint Urgent = 0x2;
    private const uint InputEnded = 0x2000;
    private const uint EdgeTriggered = 0x80000000;

    private const int Clear = 0;
    private const int Signaled = 1;
    private const int Sleeping = -1;

    private readonly SafeFileHandle _epoll = new(epoll_create1(CloseOnExec), ownsHandle: true);

    // Each write causes an event, so the counter is never read.
    private readonly SafeFileHandle _wakes = new(eventfd(0, CloseOnExec), ownsHandle: true);
    private readonly Event[] _events = new Event[ThreadPolicy.PolledSocketsMax];

    // The key is not the file descriptor, because a new socket can reuse that before an old event is delivered.
    private readonly ConcurrentDictionary<long, Action<bool>> _watchers = new();
    private long _lastWatch;
    private int _state;
    private bool _hasPolled;

    private SocketPoller()
    {
    }

    /// <summary><see cref="Event"/> has the layout of Linux for x64.</summary>
    public static bool IsSupported =>
        OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture == Architecture.X64;

    /// <summary>Returns null without inline work, support by the system, or a free file descriptor.</summary>
    public static SocketPoller? TryCreate()
    {
        if (!IsSupported || !ThreadPolicy.RunsInline)
        {
            return null;
        }
        var poller = new SocketPoller();
        if (epoll_ctl(poller._epoll, AddOperation, poller._wakes, new Event(Readable | EdgeTriggered, 0)) == 0)
        {
            return poller;
        }
        poller.Dispose();
        return null;
    }

    /// <summary>Watches a socket until it is closed. Any thread may call it.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="arrived">
    /// Called on the waiting thread for new input. Its argument is false for an end, an error or urgent data.
    /// </param>
    /// <returns>The number for <see cref="Forget"/>.</returns>
    /// <exception cref="SocketException">The system cannot watch more sockets.</exception>
    public long Watch(Socket socket, Action<bool> arrived)
    {
        var watch = Interlocked.Increment(ref _lastWatch);
        _watchers[watch] = arrived;
        try
        {
            var wanted = new Event(Readable | Urgent | InputEnded | EdgeTriggered, watch);
            return epoll_ctl(_epoll, AddOperation, socket.SafeHandle, wanted) == 0
                ? watch
                : throw new SocketException((int)SocketError.TooManyOpenSockets);
        }
        catch
        {
            Forget(watch);
            throw;
        }
    }

    public void Forget(long watch) => _watchers.TryRemove(watch, out _);

    /// <inheritdoc/>
    public override void Set()
    {
        if (Interlocked.Exchange(ref _state, Signaled) != Sleeping)
        {
            return;
        }
        try
        {
            _ = eventfd_write(_wakes, 1);
        }
        catch (ObjectDisposedException)
        {
            // The thread has ended meanwhile.
        }
    }

    /// <inheritdoc/>
    public override void Reset()
    {
        if (!_hasPolled)
        {
            Poll(0); // Otherwise an actor that never waits would not read its clients.
        }
        _hasPolled = false;
        Interlocked.Exchange(ref _state, Clear);
    }

    /// <inheritdoc/>
    public override void Wait(TimeSpan timeout)
    {
        _hasPolled = true;
        var maySleep = Interlocked.CompareExchange(ref _state, Sleeping, Clear) == Clear;
        Poll(maySleep ? (int)Math.Ceiling(timeout.TotalMilliseconds) : 0);
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _epoll.Dispose();
        _wakes.Dispose();
    }

    private void Poll(int milliseconds)
    {
        int count;
        try
        {
            count = epoll_wait(_epoll, ref _events[0], _events.Length, milliseconds); // -1 after an interruption.
        }
        catch (ObjectDisposedException)
        {
            return; // The host has stopped during a long turn.
        }
        Interlocked.CompareExchange(ref _state, Clear, Sleeping);
        for (var i = 0; i < count; i++)
        {
            if (_watchers.TryGetValue(_events[i].Watch, out var arrived))
            {
                arrived(_events[i].Kinds == Readable);
            }
        }
    }

    [LibraryImport("libc")]
    private static partial int epoll_create1(int flags);

    [LibraryImport("libc")]
    private static partial int epoll_ctl(SafeHandle epoll, int operation, SafeHandle file, in Event wanted);

    [LibraryImport("libc")]
    private static partial int epoll_wait(SafeHandle epoll, ref Event events, int countMax, int milliseconds);

    [LibraryImport("libc")]
    private static partial int eventfd(uint value, int flags);

    [LibraryImport("libc")]
    private static partial int eventfd_write(SafeHandle file, ulong value);

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct Event(uint Kinds, long Watch);
}
