using System.Net;
using System.Net.Sockets;
using Synod.Primitives.Network;
using Synod.Protocol.ZeroMq;

namespace Synod.Client.ZeroMq;

/// <summary>A connection to one server, which takes it for a socket of ZeroMQ.</summary>
internal sealed class ZeroMqConnection : IDisposable
{
    private const string TcpScheme = "tcp://";
    private const string FileScheme = "ipc://";
    private const int BufferBytes = 64 * 1024;
    private const int FramesMax = 1 << 20;

    private readonly NetworkStream _stream;
#pragma warning disable CA2213 // Its budget is private, and disposal would cut a message that another thread parses.
    private readonly MessageParser _parser = new(int.MaxValue, FramesMax);
#pragma warning restore CA2213
    private readonly MessageWriter _writer = new();
    private readonly byte[] _buffer = new byte[BufferBytes];
    private ReadOnlyMemory<byte> _received;

    private ZeroMqConnection(Socket socket, TimeSpan silenceMax)
    {
        _stream = new NetworkStream(socket, ownsSocket: true);
        SilenceMax = silenceMax;
    }

    /// <summary>See <see cref="OpenAsync"/>.</summary>
    public TimeSpan SilenceMax { get; set; }

    /// <summary>Connects to a server.</summary>
    /// <param name="server">Its address: <c>tcp://host:port</c>, or <c>ipc://</c> and the path of a socket file.</param>
    /// <param name="socketType">The type of socket to be: DEALER for requests, or SUB for updates.</param>
    /// <param name="login">The user and its password, or null.</param>
    /// <param name="silenceMax">How long the server can be silent, or take no bytes, before it counts as lost. Then a
    /// method throws <see cref="OperationCanceledException"/>.</param>
    /// <param name="cancelled">Ends the attempt.</param>
    /// <exception cref="IOException">The server does not speak ZeroMQ, or refuses the connection.</exception>
    /// <exception cref="SocketException">The server cannot be reached.</exception>
    public static async Task<ZeroMqConnection> OpenAsync(
        string server, string socketType, NetworkCredential? login, TimeSpan silenceMax, CancellationToken cancelled)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        silence.CancelAfter(silenceMax);
        var socket = await ConnectAsync(server, silence.Token).ConfigureAwait(false);
        var connection = new ZeroMqConnection(socket, silenceMax);
        try
        {
            await connection._stream.WriteAsync(Greeting.Create(login is not null), silence.Token).ConfigureAwait(false);
            var greeting = new byte[Greeting.Length];
            await connection._stream.ReadExactlyAsync(greeting, silence.Token).ConfigureAwait(false);
            if (!Greeting.CanStartWith(greeting[0]) || Greeting.ProblemOf(greeting) is not null)
            {
                throw new IOException($"{server} is not an address of Synod for ZeroMQ clients.");
            }
            if (login is not null)
            {
                await connection.LogInAsync(login, silence.Token).ConfigureAwait(false);
            }
            var ready = login is null ? ProtocolCommands.Ready(socketType) : ProtocolCommands.Initiate(socketType);
            await connection._stream.WriteAsync(ready, silence.Token).ConfigureAwait(false);
            var answer = await connection.ReceiveAsync(cancelled).ConfigureAwait(false);
            return ProtocolCommands.SocketTypeOf(answer) is not null
                ? connection
                : throw new IOException($"{server} refuses the connection.");
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends a message.</summary>
    /// <param name="frames">Its frames.</param>
    /// <param name="cancelled">Ends the attempt. Then the connection must be closed.</param>
    public async Task SendAsync(IEnumerable<Frame> frames, CancellationToken cancelled)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        _writer.Clear();
        foreach (var frame in frames)
        {
            _writer.Frame(frame.Bytes.Span);
        }
        ReadOnlyMemory<byte> rest = _writer.End().ToArray();
        while (!rest.IsEmpty)
        {
            var part = rest[..Math.Min(rest.Length, BufferBytes)];
            silence.CancelAfter(SilenceMax);
            await _stream.WriteAsync(part, silence.Token).ConfigureAwait(false);
            rest = rest[part.Length..];
        }
    }

    /// <summary>Receives the next message. After a cancellation the connection must be closed.</summary>
    /// <param name="cancelled">Ends the attempt.</param>
    /// <exception cref="IOException">The server has closed the connection.</exception>
    public async Task<Message> ReceiveAsync(CancellationToken cancelled)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        while (true)
        {
            if (_parser.TryRead(ref _received, out var message))
            {
                return message;
            }
            silence.CancelAfter(SilenceMax);
            var count = await _stream.ReadAsync(_buffer, silence.Token).ConfigureAwait(false);
            if (count == 0 || _parser.IsFaulty)
            {
                throw new IOException("The server has closed the connection.");
            }
            _received = _buffer.AsMemory(0, count);
        }
    }

    /// <summary>Closes the connection. Any thread may call it.</summary>
    public void Dispose() => _stream.Dispose();

    private async Task LogInAsync(NetworkCredential login, CancellationToken cancelled)
    {
        await _stream.WriteAsync(ProtocolCommands.Hello(login.UserName, login.Password), cancelled).ConfigureAwait(false);
        if (ProtocolCommands.IsError(await ReceiveAsync(cancelled).ConfigureAwait(false)))
        {
            throw new RefusedException(isUnknown: false, "denied", "the name or the password is wrong");
        }
    }

    private static Task<Socket> ConnectAsync(string server, CancellationToken cancelled)
    {
        var isFile = server.StartsWith(FileScheme, StringComparison.Ordinal);
        EndPoint endpoint = isFile ? new UnixDomainSocketEndPoint(server[FileScheme.Length..])
            : server.StartsWith(TcpScheme, StringComparison.Ordinal) && Uri.TryCreate(server, UriKind.Absolute, out var uri)
                && uri.Port > 0 ? new DnsEndPoint(uri.DnsSafeHost, uri.Port)
            : throw new ArgumentException(
                $"'{server}' is not an address; write it like tcp://127.0.0.1:5555", nameof(server));
        return Connector.ConnectAsync(endpoint, cancelled);
    }
}
