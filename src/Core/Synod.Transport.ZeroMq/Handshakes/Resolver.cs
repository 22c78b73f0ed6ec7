using System.Net;
using System.Net.Sockets;

namespace Synod.Transport.ZeroMq.Handshakes;

/// <summary>
/// Finds the IP address of a peer at every attempt to connect. libzmq would resolve the name on the thread that serves
/// all connections, and a slow name server would block them.
/// </summary>
internal sealed class Resolver(string endpoint, Action wake)
{
    private const string TcpScheme = "tcp://";

    private Task<IPAddress[]>? _lookup;
    private int _attempts;

    /// <summary>Returns false while the lookup is in progress. <c>wake</c> is called when it is complete.</summary>
    /// <param name="address">The endpoint with an IP address, or null if there is none.</param>
    /// <param name="problem">Why there is no address.</param>
    public bool TryResolve(out string? address, out string problem)
    {
        (address, problem) = (endpoint, "");
        var colon = endpoint.LastIndexOf(':');
        if (!endpoint.StartsWith(TcpScheme, StringComparison.Ordinal) || colon < TcpScheme.Length)
        {
            return true;
        }
        var host = endpoint[TcpScheme.Length..colon];
        if (IPAddress.TryParse(host.Trim('[', ']'), out _))
        {
            return true;
        }
        if (_lookup is null)
        {
            _lookup = Dns.GetHostAddressesAsync(host);
            _lookup.ContinueWith(_ => wake(), TaskScheduler.Default);
        }
        if (!_lookup.IsCompleted)
        {
            return false;
        }
        var lookup = _lookup;
        _lookup = null;
        if (lookup is { IsCompletedSuccessfully: true, Result: { Length: > 0 } found })
        {
            // Each attempt uses the next address, because the peer may not listen on the address family of the first
            // one.
            var next = found[_attempts++ % found.Length];
            var isV6 = next.AddressFamily == AddressFamily.InterNetworkV6;
            address = $"{TcpScheme}{(isV6 ? $"[{next}]" : next)}{endpoint[colon..]}";
            return true;
        }
        (address, problem) = (null, CloseReasons.Of(SocketError.HostNotFound));
        return true;
    }
}
