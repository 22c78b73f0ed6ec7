using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Synod.Hosting.Http;

/// <summary>Opens the ports and socket files for clients.</summary>
internal sealed class ClientListenerFactory(ClientConnections clients, SocketConnectionContextFactory connections)
    : IConnectionListenerFactory
{
    /// <summary>The most connections that the operating system holds until they are accepted.</summary>
    private const int Backlog = 512;

    /// <summary>All addresses that will be opened.</summary>
    public IReadOnlyList<string> Urls { get; set; } = [];

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        if (endpoint is UnixDomainSocketEndPoint { } file)
        {
            RemoveAbandoned(file);
        }
        Socket socket;
        try
        {
            socket = KestrelSetup.Bind(endpoint, Urls);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(e.Message, e);
        }
        socket.Listen(Backlog);
        return new(new ClientListener(socket, clients, connections));
    }

    /// <summary>
    /// Removes the socket file that a killed process has left behind. A file on which a process listens stays.
    /// </summary>
    private static void RemoveAbandoned(UnixDomainSocketEndPoint file)
    {
        var path = file.ToString();
        if (!File.Exists(path))
        {
            return;
        }
        // A connection to an ordinary file is refused too, but that file must not be deleted. A socket file always has
        // length 0.
        if (new FileInfo(path).Length > 0)
        {
            throw new IOException($"{path} exists and is not a socket");
        }
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(file);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            File.Delete(path);
        }
    }
}

/// <summary>
/// Accepts connections up to the limit. Kestrel's own listener retries a failed accept at once, which uses a whole
/// processor while the process has no free file descriptor.
/// </summary>
internal sealed class ClientListener(
    Socket socket, ClientConnections clients, SocketConnectionContextFactory connections)
    : IConnectionListener
{
    /// <summary>The pause after a failed accept, for example because there was no free file descriptor.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc/>
    public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Socket accepted;
            try
            {
                accepted = await socket.AcceptAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e)
                when (e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return null; // The listener is closed.
            }
            // On macOS, .NET throws the second type if the client has already reset the connection.
            catch (Exception e) when (e is SocketException or ArgumentException)
            {
                clients.AcceptFailed(e.Message);
                await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
                continue;
            }
            if (Begin(accepted) is { } connection)
            {
                await clients.EnterAsync(connection).ConfigureAwait(false);
                return connection;
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        socket.Dispose();
        return default;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        socket.Dispose();
        return default;
    }

    /// <summary>Otherwise a client whose machine has failed would keep its connection forever.</summary>
    private static void EnableKeepAlive(Socket accepted)
    {
        const int IdleSeconds = 60;
        const int IntervalSeconds = 15;
        try
        {
            accepted.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            accepted.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, IdleSeconds);
            accepted.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, IntervalSeconds);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ProtocolOption)
        {
            // This system has no times for single sockets, so its own times apply.
        }
    }

    private ClientConnection? Begin(Socket accepted)
    {
        try
        {
            if (accepted.ProtocolType == ProtocolType.Tcp)
            {
                accepted.NoDelay = true;
                EnableKeepAlive(accepted);
            }
            return new ClientConnection(accepted, connections, clients);
        }
        catch (SocketException)
        {
            // The client closed the connection before it was served.
            accepted.Dispose();
            return null;
        }
    }
}
