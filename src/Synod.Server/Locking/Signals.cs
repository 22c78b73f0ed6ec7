using System.Runtime.InteropServices;

namespace Synod.Server.Locking;

/// <summary>The signals of Linux.</summary>
internal static partial class Signals
{
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int Terminate = 15;
    public const int Continue = 18;

    private const int HangUp = 1;
    private const int User1 = 10;
    private const int User2 = 12;
    private const int Alarm = 14;
    private const int Child = 17;
    private const int NotPermitted = 1;

    /// <summary>Never disposed. Otherwise a late signal would replace the exit code of the command.</summary>
    private static readonly List<PosixSignalRegistration> Registrations = [];

    /// <summary>Handles the signals that are meant for the command. One that is ignored stays ignored.</summary>
    public static void Handle(Action<int> handler)
    {
        foreach (var number in (int[])[HangUp, Interrupt, Quit, User1, User2, Alarm, Terminate])
        {
            Registrations.Add(PosixSignalRegistration.Create((PosixSignal)number, context =>
            {
                context.Cancel = true;
                handler(number);
            }));
        }
        _ = signal(Child, 0); // Otherwise the kernel or the runtime can discard the exit codes of children.
    }

    /// <summary>It has no effect if the process has ended, or belongs to another user.</summary>
    public static void Send(int process, int number) => _ = kill(process, number);

    /// <summary>A negative id names a process group.</summary>
    public static bool Exists(int process) => kill(process, 0) == 0 || Marshal.GetLastPInvokeError() == NotPermitted;

    /// <summary>Ends this process as if it had no handler for the signal.</summary>
    public static void EndBy(int number)
    {
        _ = signal(number, 0);
        Send(Environment.ProcessId, number);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int kill(int process, int number);

    [LibraryImport("libc")]
    private static partial nint signal(int number, nint handler);
}
