using Synod.Contracts;

namespace Synod.Transport.ZeroMq;

/// <summary>
/// ZeroMQ cannot be used: it is not installed, or an address is not available. The message is one line with the remedy.
/// </summary>
internal sealed class ZeroMqException : PeerLinksException
{
    internal ZeroMqException(string message)
        : base(message)
    {
    }
}
