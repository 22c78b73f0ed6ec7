using System.Net;
using System.Net.Sockets;
using Synod.Node.Settings;
using Synod.Transport;

namespace Synod.Hosting.Http;

/// <summary>
/// Checks before recovery whether the node can listen on its addresses, because recovery can take long and an operator
/// should see the error at once. If another process takes an address after this check, the error is reported when the
/// node opens the address.
/// </summary>
internal static class ListenProbe
{
    /// <summary>Checks each address.</summary>
    /// <param name="use">What the addresses are for: clients, peers or metrics.</param>
    /// <param name="urls">The addresses.</param>
    /// <exception cref="NodeStartException">The node cannot listen on one of them.</exception>
    public static void Check(string use, params IEnumerable<NodeUrl> urls)
    {
        foreach (var url in urls)
        {
            foreach (var address in AddressesOf(url))
            {
                try
                {
                    // The socket is bound but does not listen, so no client can connect yet.
                    using var socket = AddressFamilies.Bind(new IPEndPoint(address, url.Port));
                }
                catch (SocketException e)
                {
                    throw ListenProblem.Of(use, url.ToString(), e);
                }
            }
        }
    }

    private static IPAddress[] AddressesOf(NodeUrl url) => url.SocketFile is not null ? [] :
        url.Host == "localhost" ? [IPAddress.Loopback] : [IPAddress.Parse(url.Host)];
}
