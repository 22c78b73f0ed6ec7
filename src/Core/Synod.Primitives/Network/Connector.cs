using System.Net;
using System.Net.Sockets;

namespace Synod.Primitives.Network;

/// <summary>
/// Connects to a host with several addresses. A firewall can drop all packets of one family, so no attempt waits for
/// the end of the previous one. This follows RFC 8305.
/// </summary>
internal static class Connector
{
    /// <summary>The head start of each address, as that RFC recommends.</summary>
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static async ValueTask<Stream> ConnectHttpAsync(
        SocketsHttpConnectionContext context, CancellationToken cancellation) =>
        new NetworkStream(await ConnectAsync(context.DnsEndPoint, cancellation).ConfigureAwait(false), true);

    /// <summary>Connects to a name, an address or a socket file.</summary>
    /// <exception cref="SocketException">The name is unknown, or all its addresses have failed.</exception>
    public static async Task<Socket> ConnectAsync(EndPoint server, CancellationToken cancellation)
    {
        if (server is not DnsEndPoint name)
        {
            return await AttemptAsync(server, cancellation).ConfigureAwait(false);
        }
        var addresses = IPAddress.TryParse(name.Host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(name.Host, cancellation).ConfigureAwait(false);
        return await ConnectAsync(addresses.Select(each => new IPEndPoint(each, name.Port)), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Returns the first connection to one of these addresses, which are in the order of preference.</summary>
    /// <exception cref="SocketException">All have failed.</exception>
    public static async Task<Socket> ConnectAsync(IEnumerable<IPEndPoint> addresses, CancellationToken cancellation)
    {
        var waiting = new Queue<IPEndPoint>(Interleaved(addresses));
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<Socket>> running = [];
        var failure = new SocketException((int)SocketError.HostNotFound);
        try
        {
            while (waiting.Count + running.Count > 0)
            {
                if (waiting.TryDequeue(out var next))
                {
                    running.Add(AttemptAsync(next, race.Token));
                }
                var first = Task.WhenAny(running);
                await ((Task)first).WaitAsync(waiting.Count > 0 ? AttemptDelay : Timeout.InfiniteTimeSpan, cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
                if (!first.IsCompleted)
                {
                    continue;
                }
                var ended = await first.ConfigureAwait(false);
                running.Remove(ended);
                try
                {
                    return await ended.ConfigureAwait(false);
                }
                catch (SocketException e)
                {
                    // A refusal says more than a family that this machine lacks.
                    failure = failure.SocketErrorCode == SocketError.ConnectionRefused ? failure : e;
                }
            }
            throw failure;
        }
        finally
        {
            await race.CancelAsync().ConfigureAwait(false);
            await CloseAsync(running).ConfigureAwait(false);
        }
    }

    private static IEnumerable<IPEndPoint> Interleaved(IEnumerable<IPEndPoint> addresses) => addresses
        .GroupBy(static each => each.AddressFamily).SelectMany(static family => family.Index())
        .OrderBy(static each => each.Index).Select(static each => each.Item);

    /// <summary>An attempt can succeed just before it is cancelled.</summary>
    private static async Task CloseAsync(List<Task<Socket>> losers)
    {
        foreach (var attempt in losers)
        {
            await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully)
            {
                (await attempt.ConfigureAwait(false)).Dispose();
            }
        }
    }

    private static async Task<Socket> AttemptAsync(EndPoint address, CancellationToken cancellation)
    {
        // This kind of socket takes both families, and also an IPv4 address in the form of IPv6.
        var socket = address is IPEndPoint
            ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6 && !Socket.OSSupportsIPv6)
            {
                throw new SocketException((int)SocketError.AddressFamilyNotSupported);
            }
            await socket.ConnectAsync(address, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
