using Synod.Server.Actions;
using Synod.Server.CommandLine;

namespace Synod.Server.Setup.Deploy;

/// <summary>Ctrl-C also ends each ssh of the command. The failures that follow from it are not the cause.</summary>
internal static class Interruption
{
    /// <summary>An ssh can end before this process has handled the same signal.</summary>
    private static readonly TimeSpan SignalDelayMax = TimeSpan.FromMilliseconds(250);

    public static async Task<int> ReportAsync(Func<Task<int>> work, TextWriter error, CancellationToken cancellation)
    {
        try
        {
            return await work().ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or UserErrorException)
        {
            if (e is RemoteException)
            {
                await Task.Delay(SignalDelayMax, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            if (e is not OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                throw;
            }
            error.WriteLine("synod: interrupted; repeat this command to go on");
            return ExitCode.Failed;
        }
    }
}
