using System.Text;
using Microsoft.Extensions.Hosting.WindowsServices;
using Synod.Hosting.Limits;
using Synod.Node.Limits;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Locking;
using Synod.Server.Running;

if (OperatingSystem.IsLinux() && args is [LockGuard.Argument, var orders, var report])
{
    return LockGuard.Run(orders, report);
}
if (args is not [LockCommand.Name, ..]) // Its command would inherit the limit.
{
    OpenFilesLimit.Raise();
}
if (args is [ServeCommand.Name, ..])
{
    // The node checks this too, but by then the runtime can have aborted for lack of a descriptor.
    if (ClientLimits.Derive(OpenFilesLimit.Read(), long.MaxValue, members: 1, out var problem) is null)
    {
        await Console.Error.WriteLineAsync($"synod: cannot start: {problem}").ConfigureAwait(false);
        return ExitCode.Failed;
    }
    HeapBallast.Take();
}
if (OperatingSystem.IsWindows() && args is [ServeCommand.Name, ..] && WindowsServiceHelpers.IsWindowsService())
{
    return WindowsService.Run(() => SynodCommandLine.RunAsync(args));
}
if (OperatingSystem.IsWindows())
{
    WindowsConsole.Prepare();
}
Console.OutputEncoding = Encoding.UTF8; // A locale or an old code page would replace letters in exported text.
if (OperatingSystem.IsLinux() && OwnArguments.FirstOtherThanUtf8(args) is { } place)
{
    await Console.Error.WriteLineAsync(
        $"synod: argument {place} is not UTF-8. synod put takes other bytes from standard input").ConfigureAwait(false);
    return SynodCommandLine.ExitCodeUsage;
}
return await SynodCommandLine.RunAsync(args).ConfigureAwait(false);
