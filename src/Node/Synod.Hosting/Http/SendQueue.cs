using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Synod.Hosting.Http;

/// <summary>
/// Linux queues megabytes for a socket, and accepts more only after a third of them has left. A slow client would look
/// silent for that long, and would be disconnected as stalled.
/// </summary>
internal static class SendQueue
{
    private const int LinuxTcpLevel = 6;
    private const int LinuxTcpNotSentLowWater = 25;

    /// <summary>Limits the unsent bytes. Bytes in flight do not count, so a distant client keeps its speed.</summary>
    /// <exception cref="OperationCanceledException">The connection is closed.</exception>
    public static void Limit(IFeatureCollection connection, int bytesMax)
    {
        if (!OperatingSystem.IsLinux()
            || connection.Get<IConnectionSocketFeature>()?.Socket is not { ProtocolType: ProtocolType.Tcp } socket)
        {
            return;
        }
        try
        {
            socket.SetRawSocketOption(LinuxTcpLevel, LinuxTcpNotSentLowWater, BitConverter.GetBytes(bytesMax));
        }
        catch (ObjectDisposedException e)
        {
            throw new OperationCanceledException("The client has closed the connection.", e);
        }
    }
}
