using Synod.Contracts;

namespace Synod.Transport.ZeroMq;

/// <summary>
/// ZeroMQ cannot be used: it is not installed, or an address is not available. The message is one line with the remedy.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ZeroMqException : PeerLinksException
{
    internal ZeroMqException(string message)
        : base(message)
    {
    }
}
