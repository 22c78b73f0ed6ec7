using Synod.Contracts.Messages;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>A socket that the <see cref="SocketLoop"/> watches, and the code that processes its input.</summary>
internal abstract class Port(ZmqSocket socket)
{
    /// <summary>Provides the memory for received messages.</summary>
    protected ByteBlocks Blocks { get; } = new();

    public ZmqSocket Socket => socket;

    public int FileDescriptor { get; } = socket.FileDescriptor;

    /// <summary>
    /// Whether the socket must be drained before the loop waits. Any libzmq call on the socket can consume the signal
    /// of new input. The file descriptor then does not become readable.
    /// </summary>
    public bool IsTouched { get; set; } = true;

    /// <summary>Whether the loop closes the socket at its next turn.</summary>
    public bool IsRetired { get; private set; }

    /// <summary>How long the closed socket still delivers sent messages.</summary>
    public TimeSpan Linger { get; private set; }

    /// <summary>Processes all input. Returns whether there was any.</summary>
    public abstract bool Drain();

    /// <summary>Ends the monitor of the socket, if it has one.</summary>
    public virtual void EndMonitor()
    {
    }

    public void Retire(TimeSpan linger) => (IsRetired, Linger) = (true, linger);
}
