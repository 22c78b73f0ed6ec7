using System.Runtime.InteropServices;

namespace Synod.Transport.ZeroMq.Native;

/// <summary>The error numbers of the operating system that the links expect.</summary>
internal static class ZmqError
{
    public const int Interrupted = 4;
    public static readonly int Again = OperatingSystem.IsMacOS() ? 35 : 11;
    public static readonly int HostUnreachable = OperatingSystem.IsMacOS() ? 65 : 113;

    /// <summary>The text of the last error.</summary>
    public static unsafe string Last() =>
        Marshal.PtrToStringUTF8((nint)LibZmq.ErrorText(Marshal.GetLastPInvokeError())) ?? "unknown error";
}
