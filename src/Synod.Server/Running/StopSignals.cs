using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Synod.Server.Running;

/// <summary>
/// Turns signals into a request to stop the process. A second SIGINT, or a second SIGTERM, ends the process at once, in
/// case it hangs. The first signal of each kind never does, even if the process is already stopping for another reason.
/// SIGHUP never ends it at once.
/// </summary>
internal static class StopSignals
{
    /// <summary>
    /// Signals within this time count as one: <c>timeout</c> sends one to its child and one to the process group.
    /// </summary>
    private static readonly TimeSpan Together = TimeSpan.FromSeconds(1);

    /// <summary>Never disposed. Otherwise a late signal would change the exit code of an orderly stop.</summary>
    private static readonly ConcurrentBag<PosixSignalRegistration> Registrations = [];

    private static readonly TaskCompletionSource<string> Raised = new();

    /// <summary>Acts like a first signal, also if it comes before <see cref="Handle"/>.</summary>
    public static void Raise(string reason) => Raised.TrySetResult(reason);

    /// <summary>Handles the signals until the process ends.</summary>
    /// <param name="stop">Called with the name of the signal.</param>
    /// <param name="isSupervised">
    /// Ignores SIGINT and SIGHUP: a terminal sends them to the supervisor too, which then stops this process.
    /// </param>
    /// <param name="isService">Ignores SIGHUP, which tools send to a service after they rotate its logs.</param>
    /// <param name="beforeEndingAtOnce">Called before a second signal ends this process.</param>
    public static void Handle(
        Action<string> stop, bool isSupervised = false, bool isService = false, Action? beforeEndingAtOnce = null)
    {
        Listen(PosixSignal.SIGTERM, isIgnored: false, endsAtOnce: true);
        Listen(PosixSignal.SIGINT, isIgnored: isSupervised, endsAtOnce: true);
        Listen(PosixSignal.SIGHUP, isIgnored: isSupervised || isService, endsAtOnce: false);
        _ = Raised.Task.ContinueWith(raised => RequestStop(stop, raised.Result), TaskScheduler.Default);

        void Listen(PosixSignal signal, bool isIgnored, bool endsAtOnce)
        {
            var first = 0L;
            Registrations.Add(PosixSignalRegistration.Create(signal, context =>
            {
                var now = Stopwatch.GetTimestamp();
                var before = Interlocked.CompareExchange(ref first, now, 0);
                context.Cancel = isIgnored || !endsAtOnce || before == 0
                    || Stopwatch.GetElapsedTime(before, now) < Together;
                if (!context.Cancel)
                {
                    beforeEndingAtOnce?.Invoke();
                }
                else if (!isIgnored)
                {
                    RequestStop(stop, signal.ToString());
                }
                if (context.Cancel && EndsWithHandler(signal))
                {
                    Thread.Sleep(Timeout.Infinite); // The orderly stop ends the process, or Windows's own time limit.
                }
            }));
        }
    }

    /// <summary>
    /// On Windows, SIGHUP means that the console closes, and SIGTERM that the machine shuts down. Neither can be
    /// cancelled: the process is killed as soon as the handler returns.
    /// </summary>
    private static bool EndsWithHandler(PosixSignal signal) =>
        OperatingSystem.IsWindows() && signal is PosixSignal.SIGHUP or PosixSignal.SIGTERM;

    private static void RequestStop(Action<string> stop, string reason)
    {
        try
        {
            stop(reason);
        }
        catch (ObjectDisposedException)
        {
            // A handler can run after the owner has stopped and disposed its token source.
        }
    }
}
