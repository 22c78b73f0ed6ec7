using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Synod.Server.Running;

/// <summary>
/// Turns signals into a request to stop the process. A second SIGINT, or a second SIGTERM, ends the process at once, in
/// case it hangs. The first signal of each kind never does, even if the process is already stopping for another reason.
/// SIGHUP never ends it at once.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    /// <summary>
    /// Signals within this time count as one: <c>timeout</c> sends one to its child and one to the process group.
    /// </summary>
    private static readonly TimeSpan Together = TimeSpan.FromSeconds(1);

    private readonly List<PosixSignalRegistration> _registrations = [];

    /// <summary>Starts to handle the signals.</summary>
    /// <param name="stop">Called with the name of the signal.</param>
    /// <param name="isSupervised">
    /// Ignores SIGINT and SIGHUP: a terminal sends them to the supervisor too, which then stops this process.
    /// </param>
    /// <param name="beforeEndingAtOnce">Called before a second signal ends this process.</param>
    public StopSignals(Action<string> stop, bool isSupervised = false, Action? beforeEndingAtOnce = null)
    {
        Listen(PosixSignal.SIGTERM, isIgnored: false, endsAtOnce: true);
        Listen(PosixSignal.SIGINT, isIgnored: isSupervised, endsAtOnce: true);
        Listen(PosixSignal.SIGHUP, isIgnored: isSupervised, endsAtOnce: false);

        void Listen(PosixSignal signal, bool isIgnored, bool endsAtOnce)
        {
            var first = 0L;
            _registrations.Add(PosixSignalRegistration.Create(signal, context =>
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
                    RequestStop(stop, signal);
                }
            }));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _registrations.ForEach(registration => registration.Dispose());

    private static void RequestStop(Action<string> stop, PosixSignal signal)
    {
        try
        {
            stop(signal.ToString());
        }
        catch (ObjectDisposedException)
        {
            // A handler has its own thread, so it can run after the owner has stopped and disposed its token source.
        }
    }
}
