using Microsoft.Win32.SafeHandles;
using Synod.Hosting.Backup;
using Synod.Server.Running;

namespace Synod.Server.Archives;

/// <summary>The standard streams in place of the file of a backup. Neither can seek.</summary>
internal static class BackupPipe
{
    public const string Name = "-";

    private const int UnixOutput = 1;

    public static Stream OpenInput() => Console.IsInputRedirected
        ? Console.OpenStandardInput()
        : throw new BackupException("standard input is a terminal; pipe the backup into this command");

    public static Stream OpenOutput()
    {
        if (!Console.IsOutputRedirected)
        {
            throw new BackupException("standard output is a terminal; pipe it into another command");
        }
        // The stream of the console ignores a broken pipe, so a lost backup would pass for a saved one.
        var handle = OperatingSystem.IsWindows() ? WindowsConsole.OutputHandle : UnixOutput;
        var pipe = new FileStream(new SafeFileHandle(handle, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        if (!pipe.CanSeek)
        {
            return pipe;
        }
        pipe.Dispose(); // It would not move the position of a file that the shell shares with it.
        return Console.OpenStandardOutput();
    }
}
