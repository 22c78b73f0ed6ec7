using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Transport.Handshakes;
using Synod.Transport.Links;

namespace Synod.Transport.Tests;

public sealed class SocketSetupTests
{
    [Fact]
    [Trait("System", "Linux")]
    public void The_runtime_still_has_the_setting_for_inline_completions()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        Assert.True(InlineCompletions.TryEnable(socket));
    }

    [Fact]
    public void Sockets_use_no_delay_keep_alive_and_a_user_timeout()
    {
        var options = new TcpPeersOptions
        {
            Self = new NodeId(1),
            ClusterId = 1,
            Incarnation = 1,
            Identity = new DataIdentity(1),
            Members = new SortedDictionary<NodeId, PeerAddress>(),
            Listen = [],
        };
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        SocketSetup.Prepare(socket, options, NullLogger.Instance);
        Assert.True(socket.NoDelay);
        Assert.NotEqual(0, (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive)!);
        Assert.Equal(15, (int)socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime)!);
        if (OperatingSystem.IsLinux())
        {
            // TCP_USER_TIMEOUT is option 18 of level 6 in linux/tcp.h.
            var value = new byte[sizeof(int)];
            socket.GetRawSocketOption(6, 18, value);
            Assert.Equal((int)options.UserTimeout.TotalMilliseconds, BitConverter.ToInt32(value));
        }
    }
}
