using System.Net;
using System.Net.Sockets;
using StackExchange.Redis.Configuration;
using Synod.Primitives.Network;

namespace Synod.Server.Registers;

/// <summary>Gives the Redis library an address of a host that answers. The library keeps the name for TLS.</summary>
internal sealed class AnyAddress(TimeSpan timeout) : Tunnel
{
    public override async ValueTask<EndPoint?> GetSocketConnectEndpointAsync(
        EndPoint endpoint, CancellationToken cancellationToken)
    {
        if (endpoint is not DnsEndPoint)
        {
            return endpoint;
        }
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        try
        {
            using var probe = await Connector.ConnectAsync(endpoint, limit.Token).ConfigureAwait(false);
            var found = (IPEndPoint)probe.RemoteEndPoint!;
            return found.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(found.Address.MapToIPv4(), found.Port) : found;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return endpoint; // The library fails too, and reports that in its own way.
        }
    }
}
