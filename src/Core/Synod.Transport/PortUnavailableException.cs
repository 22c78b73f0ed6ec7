using System.Net;
using System.Net.Sockets;
using Synod.Contracts;

namespace Synod.Transport;

/// <summary>
/// A port to listen on is not available. The message is one line for the user: the address, the cause and the remedy.
/// </summary>
internal sealed class PortUnavailableException : PeerLinksException
{
    internal PortUnavailableException(IPEndPoint endPoint, SocketException cause)
        : base(Explain(endPoint, cause), cause) =>
        EndPoint = endPoint;

    /// <summary>The unavailable address.</summary>
    public IPEndPoint EndPoint { get; }

    private static string Explain(IPEndPoint endPoint, SocketException cause) => cause.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse =>
            $"port {endPoint} is in use by another process; stop that process or listen for peers on another port",
        SocketError.AccessDenied =>
            $"port {endPoint} is not permitted for this user; listen for peers on a port above 1023 or grant the "
            + "permission",
        SocketError.AddressNotAvailable =>
            $"port {endPoint} is not on this machine: no network interface has the address {endPoint.Address}; "
            + "listen for peers on an address of this machine",
        _ => $"port {endPoint} cannot be used: {cause.Message}",
    };
}
