using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Synod.Server.CommandLine;

namespace Synod.Server.Development;

/// <summary>
/// Checks the ports before any node starts, so that the user gets one line and not one from each node.
/// </summary>
internal static class DevPorts
{
    /// <summary>Checks all ports.</summary>
    /// <exception cref="UserErrorException">A port is in use.</exception>
    public static void Check(IEnumerable<DevNodePlan> plans, bool withS3)
    {
        foreach (var plan in plans)
        {
            foreach (var url in new[] { plan.ClientUrl, plan.PeerUrl }.Concat(withS3 ? [plan.S3Url] : []))
            {
                if (!IsFree(url.Port))
                {
                    throw new UserErrorException(
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"port {url.Port} is in use, and {plan.Name} needs it. ")
                        + "Stop the other cluster or etcd, or start nodes on other ports with synod serve",
                        SynodCommandLine.ExitCodeFailure);
                }
            }
        }
    }

    /// <summary>Whether the ports for Redis clients are free. The nodes can do without them.</summary>
    public static bool HasRedisPorts(IEnumerable<DevNodePlan> plans) => plans.All(plan => IsFree(plan.RedisPort));

    /// <summary>Whether the ports for ZeroMQ clients are free. The nodes can do without them.</summary>
    public static bool HasZeroMqPorts(IEnumerable<DevNodePlan> plans) => plans.All(plan => IsFree(plan.ZeroMqPort));

    private static bool IsFree(int port)
    {
        if (port > IPEndPoint.MaxPort)
        {
            return false;
        }
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
