using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Synod.Api.S3.Protocol;

/// <summary>
/// Linux queues megabytes for a socket, and accepts more only after a third of them has left. A slow client would look
/// silent for that long, and the idle timeout would end its download.
/// </summary>
internal static class SendQueue
{
    private const int LinuxTcpLevel = 6;
    private const int LinuxTcpNotSentLowWater = 25;

    /// <summary>Limits the unsent bytes. Bytes in flight do not count, so a distant client keeps its speed.</summary>
    public static void Limit(HttpContext http, int bytesMax)
    {
        if (!OperatingSystem.IsLinux()
            || http.Features.Get<IConnectionSocketFeature>()?.Socket is not { ProtocolType: ProtocolType.Tcp } socket)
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
