using System.ComponentModel;
using System.IO.Pipes;
using System.Runtime.InteropServices;

namespace Synod.Server.Locking;

/// <summary>The settings of pipes on Linux that .NET does not offer.</summary>
internal static partial class Pipes
{
    private const int SetDescriptorFlags = 2;
    private const int SetStatusFlags = 4;
    private const int SetOwner = 8;
    private const int SetSignal = 10;
    private const int CloseOnExec = 1;
    private const int SignalsOwner = 0x2000;
    private const int NoSuchProcess = 3;

    /// <summary>Opens an inherited pipe, which the children of this process do not inherit.</summary>
    public static AnonymousPipeClientStream Open(string descriptor, PipeDirection direction)
    {
        var pipe = new AnonymousPipeClientStream(direction, descriptor);
        Set(pipe.SafePipeHandle, SetDescriptorFlags, CloseOnExec);
        return pipe;
    }

    /// <summary>Creates a pipe whose closing makes the kernel send SIGKILL.</summary>
    /// <param name="target">A process, or the negative id of a process group. It may have ended.</param>
    public static AnonymousPipeServerStream CreateKilling(int target)
    {
        var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        // The end that is still open sends the signal, and a dying process can close either one first.
        foreach (var end in (SafeHandle[])[pipe.SafePipeHandle, pipe.ClientSafePipeHandle])
        {
            Set(end, SetOwner, target);
            Set(end, SetSignal, Signals.Kill);
            Set(end, SetStatusFlags, SignalsOwner);
        }
        return pipe;
    }

    private static void Set(SafeHandle pipe, int setting, int value)
    {
        var result = fcntl(pipe, setting, value);
        if (result < 0 && Marshal.GetLastPInvokeError() != NoSuchProcess)
        {
            throw new Win32Exception();
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeHandle file, int command, nint value);
}
