using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Synod.Hosting.Threads;
using Synod.Transport;

namespace Synod.Hosting.Http;

/// <summary>
/// An accepted connection. It counts towards the connection limit until its socket is closed. The first use of
/// <see cref="Transport"/> starts Kestrel's transport, unless <see cref="UseOnDemandTransport"/> was called before.
/// </summary>
internal sealed class ClientConnection : ConnectionContext, IConnectionSocketFeature
{
    private const int DiscardingReadsMax = 16;

    private static long s_lastNumber;

    private readonly Lock _gate = new();
    private readonly NetworkStream _stream;
    private readonly SocketConnectionContextFactory _kestrelTransports;
    private readonly ClientConnections _clients;

    // It has no timer and needs no disposal. So an abort can come at any time.
#pragma warning disable CA2213
    private readonly CancellationTokenSource _closed = new();
#pragma warning restore CA2213
    private ConnectionContext? _kestrel;
    private IDuplexPipe? _transport;
    private int _isDisposed;

    /// <exception cref="SocketException">The client has closed the connection already.</exception>
    public ClientConnection(Socket socket, SocketConnectionContextFactory kestrelTransports, ClientConnections clients)
    {
        LocalEndPoint = AddressFamilies.Unmapped(socket.LocalEndPoint);
        RemoteEndPoint = AddressFamilies.Unmapped(socket.RemoteEndPoint);
        (_stream, _kestrelTransports, _clients) = (new NetworkStream(socket), kestrelTransports, clients);
        ConnectionClosed = _closed.Token;
        Features.Set<IConnectionSocketFeature>(this);
    }

    /// <inheritdoc/>
    public Socket Socket => _stream.Socket;

    /// <inheritdoc/>
    public override string ConnectionId { get; set; } = $"{Interlocked.Increment(ref s_lastNumber)}";

    /// <inheritdoc/>
    public override IFeatureCollection Features { get; } = new FeatureCollection();

    /// <inheritdoc/>
    public override IDictionary<object, object?> Items { get; set; } = new ConnectionItems();

    /// <inheritdoc/>
    public override IDuplexPipe Transport
    {
        get => _transport ??= StartKestrelTransport();
        set => _transport = value;
    }

    /// <summary>Whether a transport has started.</summary>
    public bool HasTransport => _transport is not null;

    /// <summary>Whether the socket is used by an <see cref="OnDemandTransport"/>.</summary>
    public bool IsOnDemand { get; private set; }

    /// <summary>The stream of that transport, if it waits in a poller.</summary>
    public PolledStream? Polled { get; private set; }

    /// <summary>Whether it was opened above the limit of <see cref="ClientConnections"/>.</summary>
    public bool IsSpare { get; private set; }

    /// <summary>Call it before the connection is served.</summary>
    public void MakeSpare(ConnectionRefusal refusal)
    {
        Paxos.Check.That(!IsSpare && !HasTransport);
        IsSpare = true;
        Features.Set(refusal);
    }

    /// <summary>With this transport, a disconnect does not cancel <c>ConnectionClosed</c>. A read shows it.</summary>
    /// <param name="poller">Where reads wait; null for the runtime's thread for socket events.</param>
    public void UseOnDemandTransport(SocketPoller? poller = null)
    {
        Paxos.Check.That(!HasTransport);
        lock (_gate)
        {
            Polled = poller is null || _closed.IsCancellationRequested ? null : new PolledStream(Socket, poller);
        }
        (_transport, IsOnDemand) = (new OnDemandTransport(Polled ?? _stream), true);
    }

    /// <summary>
    /// The same for Kestrel's HTTP, with long bodies. Kestrel's own transport moves 4 KiB with each system call, and
    /// passes them to another thread.
    /// </summary>
    public void UseOnDemandTransportForHttp()
    {
        Paxos.Check.That(!HasTransport);
        _transport = new OnDemandTransport(new AbortingStream(Socket, Abort));
        IsOnDemand = true;
    }

    /// <summary>Waits for bytes, and copies them without removing them from the socket.</summary>
    /// <returns>Their number; 0 at the end of the connection, and after a cancellation.</returns>
    public async Task<int> PeekAsync(Memory<byte> into, CancellationToken cancellationToken)
    {
        try
        {
            return await Socket.ReceiveAsync(into, SocketFlags.Peek, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            return 0;
        }
    }

    /// <inheritdoc/>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        ConnectionContext? kestrel;
        lock (_gate)
        {
            if ((kestrel = _kestrel) is null)
            {
                Socket.Close(timeout: 0); // Resets the connection, and ends reads and flushes.
                Polled?.Interrupt();
                _ = _closed.CancelAsync();
            }
        }
        kestrel?.Abort(abortReason);
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
        {
            return;
        }
        if (_kestrel is not null)
        {
            await _kestrel.DisposeAsync().ConfigureAwait(false);
        }
        else
        {
            await ShutDownAsync().ConfigureAwait(false);
        }
        await _stream.DisposeAsync().ConfigureAwait(false);
        Socket.Dispose();
        if (Polled is not null)
        {
            Polled.Interrupt();
            await Polled.DisposeAsync().ConfigureAwait(false);
        }
        _clients.Leave(this);
        await _closed.CancelAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private IDuplexPipe StartKestrelTransport()
    {
        lock (_gate)
        {
            if (_closed.IsCancellationRequested)
            {
                return new OnDemandTransport(_stream); // Kestrel's transport cannot start on a closed socket.
            }
            _kestrel = _kestrelTransports.Create(Socket);
        }
        Features.Set(_kestrel.Features.Get<IMemoryPoolFeature>());
        _kestrel.ConnectionClosed.UnsafeRegister(_ => _closed.Cancel(), null);
        return _kestrel.Transport;
    }

    /// <summary>Unread bytes would make the close a reset, and the client could lose its last answers.</summary>
    private async Task ShutDownAsync()
    {
        try
        {
            for (var reads = 0; reads < DiscardingReadsMax && Socket.Available is var bytes and > 0; reads++)
            {
                await Socket.ReceiveAsync(new byte[Math.Min(bytes, OnDemandTransport.BufferBytes)].AsMemory())
                    .ConfigureAwait(false);
            }
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection was reset or aborted, so the client needs no end of the stream.
        }
    }
}
