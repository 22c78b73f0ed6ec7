using System.Runtime.Versioning;
using System.ServiceProcess;
using Synod.Server.CommandLine;
using Synod.Server.Logging;

namespace Synod.Server.Running;

/// <summary>Runs a command as a service of Windows. The service manager stops it as a signal does.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsService : ServiceBase
{
    private readonly Func<Task<int>> _command;
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    private WindowsService(Func<Task<int>> command)
    {
        _command = command;
        ServiceName = "synod"; // The only service of a process may be installed under any name.
        CanShutdown = true;
        AutoLog = false; // It would need a registered source of events.
    }

    /// <summary>Returns the exit code when the service has stopped.</summary>
    public static int Run(Func<Task<int>> command)
    {
        using var log = new EventLogWriter();
        Console.SetOut(log);
        Console.SetError(log);
        using var service = new WindowsService(command);
        Run(service);
        return service.ExitCode;
    }

    protected override void OnStart(string[] args)
    {
        _running = Task.Run(RunCommandAsync);
        // Stop calls OnStop, which waits for the task above.
        _ = _running.ContinueWith(
            _ => Stop(), _stopping.Token, TaskContinuationOptions.None, TaskScheduler.Default);
    }

    protected override void OnStop()
    {
        _stopping.Cancel();
        StopSignals.Raise("a request of the service manager");
        _running.GetAwaiter().GetResult();
    }

    protected override void OnShutdown() => Stop();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _stopping.Dispose();
        }
        base.Dispose(disposing);
    }

    /// <summary>An exit code other than 0 lets the service manager start the service again.</summary>
    private async Task RunCommandAsync()
    {
        try
        {
            ExitCode = await _command().ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The service must report its end, whatever the reason.
        catch (Exception e)
#pragma warning restore CA1031
        {
            ExitCode = SynodCommandLine.ExitCodeFailure;
            await Console.Error.WriteLineAsync($"synod: {e}").ConfigureAwait(false);
        }
    }
}
