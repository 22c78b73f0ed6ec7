using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Transport.Links;

namespace Synod.Transport.Handshakes;

/// <summary>
/// Accepts connections on the peer ports. The number of unfinished handshakes is limited to
/// <see cref="PeerLinkOptions.HandshakesInFlightMax"/>. Above it the oldest one is closed, so that a flood of
/// connections cannot keep members out.
/// </summary>
internal sealed class Listener(
    TcpPeersOptions options, InboundHandshake handshake, EventQueue<Lane> events, ILogger log)
    : IDisposable
{
    private const int Backlog = 128;

    /// <summary>The delay after a failed accept, so that the loop does not spin.</summary>
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly LinkedList<PendingHandshake> _pending = new();
    private readonly LogRateLimiter _acceptFailures = new(options.Clock, options.RepeatedLineInterval);
    private readonly LogRateLimiter _evictions = new(options.Clock, options.RepeatedLineInterval);
    private readonly List<Socket> _sockets = [];

    /// <summary>The addresses with their actual port numbers.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints { get; private set; } = [];

    /// <summary>Binds the ports. Throws <see cref="PortUnavailableException"/> if one is not available.</summary>
    public void Bind()
    {
        foreach (var endPoint in options.Listen)
        {
            try
            {
                _sockets.Add(AddressFamilies.Bind(endPoint, options.Listen));
                _sockets[^1].Listen(Backlog);
            }
            catch (SocketException problem)
            {
                Dispose();
                throw new PortUnavailableException(endPoint, problem);
            }
        }
        EndPoints = [.. options.Listen.Zip(
            _sockets, static (asked, socket) =>
                new IPEndPoint(asked.Address, ((IPEndPoint)socket.LocalEndPoint!).Port))];
    }

    /// <summary>Accepts connections until cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        foreach (var endPoint in EndPoints)
        {
            log.Listening(endPoint);
        }
        try
        {
            await Task.WhenAll(_sockets.Select(socket => AcceptAsync(socket, stop))).ConfigureAwait(false);
        }
        catch (Exception fault)
        {
            events.Fault(fault);
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var socket in _sockets)
        {
            socket.Dispose();
        }
        lock (_gate)
        {
            foreach (var pending in _pending)
            {
                pending.Socket.Dispose();
            }
            _pending.Clear();
        }
    }

    private async Task AcceptAsync(Socket listening, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var caller = await listening.AcceptAsync(stop).ConfigureAwait(false);
                _ = ReceiveCallerAsync(caller, stop);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (ObjectDisposedException) when (stop.IsCancellationRequested)
            {
                return;
            }
            // On macOS, .NET throws the second type if the caller has already reset the connection.
            catch (Exception problem) when (problem is SocketException or ArgumentException)
            {
                if (_acceptFailures.MayWrite(out var suppressed))
                {
                    log.AcceptFailed(problem.Message, suppressed);
                }
                await Task.Delay(AcceptRetryDelay, options.Clock, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Handles one accepted socket until it belongs to a lane or is closed.</summary>
    private async Task ReceiveCallerAsync(Socket caller, CancellationToken stop)
    {
        var pending = Add(caller);
        var isTransfer = false;
        try
        {
            if (await handshake.ReceiveAsync(caller, stop).ConfigureAwait(false) is not { } admitted)
            {
                return;
            }
            // The socket leaves the list before the lane gets it. Otherwise a stop or a flood of connections could
            // close a link that is already up.
            if (TryRemove(pending))
            {
                admitted.Lane.Attach(admitted.Socket, admitted.Hello);
                isTransfer = true;
            }
            else
            {
                admitted.Socket.Dispose();
            }
        }
        catch (Exception problem) when (problem is SocketException || PeerSocket.IsTlsFailure(problem))
        {
            // The other end disconnected during the handshake, or this node closed the socket to make room.
            log.CallerLeft(problem.Message);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // This node is stopping.
        }
        catch (Exception fault)
        {
            events.Fault(fault);
            throw;
        }
        finally
        {
            TryRemove(pending);
            if (!isTransfer)
            {
                caller.Dispose();
            }
        }
    }

    private LinkedListNode<PendingHandshake> Add(Socket caller)
    {
        Socket? evicted = null;
        LinkedListNode<PendingHandshake> added;
        lock (_gate)
        {
            if (_pending.Count >= options.HandshakesInFlightMax)
            {
                evicted = _pending.First!.Value.Socket;
                _pending.RemoveFirst();
            }
            added = _pending.AddLast(new PendingHandshake(caller));
        }
        if (evicted is not null)
        {
            if (_evictions.MayWrite(out var suppressed))
            {
                log.HandshakeEvicted(options.HandshakesInFlightMax, suppressed);
            }
            evicted.Dispose();
        }
        return added;
    }

    /// <summary>Returns false if the handshake is no longer in the list, for example because it was evicted.</summary>
    private bool TryRemove(LinkedListNode<PendingHandshake> pending)
    {
        lock (_gate)
        {
            if (pending.List is null)
            {
                return false;
            }
            _pending.Remove(pending);
            return true;
        }
    }

    private sealed record PendingHandshake(Socket Socket);
}
