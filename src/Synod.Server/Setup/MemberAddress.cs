using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Synod.Server.Serving;

namespace Synod.Server.Setup;

/// <summary>Finds out whether a member's folder is meant for this machine.</summary>
internal static class MemberAddress
{
    /// <summary>The host at which the others look for the member of these settings, or null.</summary>
    public static string? HostOf(IReadOnlyDictionary<string, string> settings) =>
        ClusterPlan.Split(settings.GetValueOrDefault(ServeSettings.InitialCluster, ""))
            .Select(static entry => entry.Split('=', 2))
            .Where(entry => entry[0] == settings.GetValueOrDefault(ServeSettings.Name))
            .Select(static entry => Uri.TryCreate(entry[^1], UriKind.Absolute, out var url) ? url.IdnHost : null)
            .FirstOrDefault();

    public static IEnumerable<IPAddress> OfMachine() => NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(static each => each.GetIPProperties().UnicastAddresses).Select(static each => each.Address);

    /// <summary>Null if the host has one of these addresses.</summary>
    public static string? ProblemOf(string host, IEnumerable<IPAddress> own)
    {
        try
        {
            var addresses = IPAddress.TryParse(host, out var address) ? [address] : Dns.GetHostAddresses(host);
            return addresses.Any(IPAddress.IsLoopback) || addresses.Intersect(own).Any()
                ? null
                : $"{host}, which is no address of this machine";
        }
        catch (SocketException e)
        {
            return $"{host}, which this machine cannot resolve ({e.Message})";
        }
    }
}
