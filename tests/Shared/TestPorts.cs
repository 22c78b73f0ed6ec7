using System.Net;
using System.Net.Sockets;

namespace Synod.Testing;

/// <summary>Ports for servers that a test starts later, or stops and starts again.</summary>
/// <remarks>
/// Binding port 0 and closing the socket is not enough: the system can give that port to the next socket. So these
/// ports are below the system's ephemeral range, and a process returns each of them once. It reserves them in blocks
/// against other test processes, by listening on the first port of a block until it ends.
/// </remarks>
internal static class TestPorts
{
    // The ports of "synod dev" in tests are below and above this range.
    private const int First = 10_000;
    private const int Last = 20_000;
    private const int BlockPorts = 100;

    private static readonly Lock Gate = new();
    private static readonly List<Socket> Reservations = [];
    private static int _next;
    private static int _blockEnd;

    /// <summary>Takes adjacent free ports, and returns the first.</summary>
    public static int Take(int count = 1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(count, BlockPorts);
        lock (Gate)
        {
            while (true)
            {
                if (_next + count > _blockEnd)
                {
                    ReserveBlock();
                }
                var first = _next;
                _next += count;
                if (Enumerable.Range(first, count).All(IsFree))
                {
                    return first;
                }
            }
        }
    }

    /// <summary>Whether a listener can have the port.</summary>
    public static bool IsFree(int port)
    {
        // It does not listen, because a child process that starts just now would keep the port for a moment.
        using var socket = TryOpen(port, listen: false);
        return socket is not null;
    }

    private static void ReserveBlock()
    {
        foreach (var block in Enumerable.Range(0, (Last - First) / BlockPorts).Shuffle())
        {
            var first = First + block * BlockPorts;
            if (TryOpen(first, listen: true) is { } reservation)
            {
                Reservations.Add(reservation);
                (_next, _blockEnd) = (first + 1, first + BlockPorts);
                return;
            }
        }
        throw new InvalidOperationException($"Tests have reserved all ports from {First} to {Last}.");
    }

    private static Socket? TryOpen(int port, bool listen)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            if (listen)
            {
                socket.Listen();
            }
            return socket;
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket.Dispose();
            return null;
        }
    }
}
