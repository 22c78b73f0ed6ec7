using System.ComponentModel;
using System.IO.Pipes;
using System.Runtime.InteropServices;

namespace Synod.Server.Locking;

/// <summary>The settings of pipes on Linux that .NET does not offer.</summary>
internal static partial class Pipes
{
    private const int Duplicate = 0;
    private const int SetDescriptorFlags = 2;
    private const int SetStatusFlags = 4;
    private const int SetOwner = 8;
    private const int SetSignal = 10;
    private const int CloseOnExec = 1;
    private const int SignalsOwner = 0x2000;

    /// <summary>Shell scripts reuse the descriptors below this one.</summary>
    private const int HighDescriptorMin = 64;

    /// <summary>Creates a pipe whose reading end the children of this process inherit.</summary>
    public static AnonymousPipeServerStream CreateForChildren()
    {
        var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        Set(pipe.ClientSafePipeHandle, Duplicate, HighDescriptorMin);
        return pipe;
    }

    /// <summary>Opens an inherited pipe, which the children of this process do not inherit.</summary>
    public static AnonymousPipeClientStream Open(string descriptor, PipeDirection direction)
    {
        var pipe = new AnonymousPipeClientStream(direction, descriptor);
        Set(pipe.SafePipeHandle, SetDescriptorFlags, CloseOnExec);
        return pipe;
    }

    /// <summary>Lets the kernel send SIGKILL when the writing end closes while a process has the reading end.</summary>
    /// <param name="pipe">The pipe.</param>
    /// <param name="target">A process, or the negative id of a process group.</param>
    public static void KillOnClose(AnonymousPipeServerStream pipe, int target)
    {
        Set(pipe.ClientSafePipeHandle, SetOwner, target);
        Set(pipe.ClientSafePipeHandle, SetSignal, Signals.Kill);
        Set(pipe.ClientSafePipeHandle, SetStatusFlags, SignalsOwner);
    }

    private static void Set(SafeHandle pipe, int setting, int value)
    {
        if (fcntl(pipe, setting, value) < 0)
        {
            throw new Win32Exception();
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeHandle file, int command, nint value);
}
