using System.Net;
using System.Net.Sockets;

namespace Synod.Transport;

/// <summary>Lets <c>0.0.0.0</c> and <c>[::]</c> both mean all addresses of IPv4 and IPv6, as in etcd.</summary>
internal static class AddressFamilies
{
    /// <summary>Creates a bound socket. On a machine without IPv6, a wildcard takes only IPv4.</summary>
    /// <param name="address">The address.</param>
    /// <param name="others">Other addresses to listen on. A wildcard leaves their family on their port to them.</param>
    /// <exception cref="SocketException">The address is not available.</exception>
    public static Socket Bind(IPEndPoint address, params IEnumerable<IPEndPoint> others)
    {
        var takesAll = IsWildcard(address.Address) && (address.Port == 0
            || !others.Any(other => other.Port == address.Port && other.AddressFamily != address.AddressFamily));
        var bound = !takesAll ? address.Address : Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        var socket = new Socket(bound.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (takesAll && Socket.OSSupportsIPv6)
            {
                socket.DualMode = true;
            }
            socket.Bind(new IPEndPoint(bound, address.Port));
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    public static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>Returns <c>10.0.0.1</c> for <c>::ffff:10.0.0.1</c>, which a socket for both families reports.</summary>
    public static EndPoint? Unmapped(EndPoint? address) =>
        address is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
            ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port)
            : address;
}
