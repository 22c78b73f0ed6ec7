using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Synod.Server.Running;

/// <summary>Makes the standard streams of Windows behave like those of other systems.</summary>
[SupportedOSPlatform("windows")]
internal static partial class WindowsConsole
{
    private const int StandardOutput = -11;

    /// <summary>ENABLE_PROCESSED_OUTPUT and ENABLE_VIRTUAL_TERMINAL_PROCESSING.</summary>
    private const uint EscapeSequences = 0x1 | 0x4;

    public static nint OutputHandle => GetStdHandle(StandardOutput);

    /// <summary>Call it before the first use of the console.</summary>
    public static void Prepare()
    {
        // The classic console prints escape sequences as text, unless a program asks for them.
        var output = GetStdHandle(StandardOutput);
        if (GetConsoleMode(output, out var mode) && !SetConsoleMode(output, mode | EscapeSequences))
        {
            Environment.SetEnvironmentVariable("TERM", "dumb"); // This turns off colours and the live view.
        }
    }

    [LibraryImport("kernel32")]
    private static partial nint GetStdHandle(int number);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetConsoleMode(nint console, out uint mode);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetConsoleMode(nint console, uint mode);
}
