using System.Runtime.InteropServices;

namespace Synod.Server.CommandLine;

/// <summary>
/// Cancels a command at Ctrl-C or SIGTERM. The handler of the command line's library does that too, but it aborts the
/// process at a second signal.
/// </summary>
internal static class CancelSignals
{
    private const int ExitCodeInterrupted = 130;
    private const int ExitCodeTerminated = 143;

    /// <summary>A cancelled command gets this time to say what it has left undone.</summary>
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(2);

    /// <returns>The exit code of the command, or that of the signal if the command does not end in time.</returns>
    public static async Task<int> RunAsync(Func<CancellationToken, Task<int>> command)
    {
        var cancellation = new CancellationTokenSource(); // A handler can still run after the command has ended.
        var signalled = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var interrupt = Listen(PosixSignal.SIGINT, ExitCodeInterrupted);
        using var terminate = Listen(PosixSignal.SIGTERM, ExitCodeTerminated);
        var running = Task.Run(() => command(cancellation.Token)); // It can block before its first await.
        await Task.WhenAny(running, signalled.Task).ConfigureAwait(false);
        await ((Task)running).WaitAsync(EndTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var hasResult = running.IsCompleted && !(running.IsCanceled && signalled.Task.IsCompleted);
        return await (hasResult ? running : signalled.Task).ConfigureAwait(false);

        PosixSignalRegistration Listen(PosixSignal signal, int exitCode) =>
            PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = true;
                signalled.TrySetResult(exitCode);
                _ = cancellation.CancelAsync();
            });
    }
}
