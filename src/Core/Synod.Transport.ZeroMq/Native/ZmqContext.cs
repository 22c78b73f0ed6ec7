using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Synod.Transport.ZeroMq.Native;

/// <summary>
/// A context of libzmq, which has threads of its own. Each socket holds a reference to it, so that it ends after its
/// last socket.
/// </summary>
internal sealed class ZmqContext : SafeHandleZeroOrMinusOneIsInvalid
{
    public ZmqContext()
        : base(ownsHandle: true) =>
        SetHandle(LibZmq.ContextNew());

    protected override bool ReleaseHandle()
    {
        // The call waits until sent messages are delivered, at most for the linger time of the sockets. A signal
        // interrupts it.
        while (LibZmq.ContextTerminate(handle) != 0)
        {
            if (Marshal.GetLastPInvokeError() != ZmqError.Interrupted)
            {
                return false;
            }
        }
        return true;
    }
}
