using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Synod.Transport.Handshakes;

/// <summary>Sets the TCP options of a peer socket.</summary>
internal static class SocketSetup
{
    private const int KeepAliveIntervalSeconds = 5;
    private const int KeepAliveProbes = 3;
    private const int LinuxTcpLevel = 6;
    private const int LinuxTcpUserTimeout = 18;

    public static void Prepare(Socket socket, TcpPeersOptions options, ILogger log)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        try
        {
            var tcp = SocketOptionLevel.Tcp;
            var seconds = Math.Max(1, (int)options.KeepAliveTime.TotalSeconds);
            socket.SetSocketOption(tcp, SocketOptionName.TcpKeepAliveTime, seconds);
            socket.SetSocketOption(tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveIntervalSeconds);
            socket.SetSocketOption(tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
            if (OperatingSystem.IsLinux() && options.UserTimeout > TimeSpan.Zero)
            {
                var limit = BitConverter.GetBytes((int)options.UserTimeout.TotalMilliseconds);
                socket.SetRawSocketOption(LinuxTcpLevel, LinuxTcpUserTimeout, limit);
            }
        }
        catch (SocketException problem)
        {
            // The keep-alive times are optional: heartbeats detect a dead peer earlier.
            log.KeepAliveUnavailable(problem.Message);
        }
    }
}
