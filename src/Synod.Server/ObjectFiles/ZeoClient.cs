using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using MessagePack;

namespace Synod.Server.ObjectFiles;

/// <summary>Writes the array with the arguments of a call.</summary>
internal delegate void ArgumentWriter(ref MessagePackWriter writer);

/// <summary>A connection to the ZEO port of a node, for copies of a database. One thread uses it.</summary>
internal sealed class ZeoClient : IDisposable
{
    private const int LengthBytes = sizeof(int);
    private const int BufferBytes = 256 * 1024;
    private const int MessageBytesMax = 256 * 1024 * 1024;
    private const string ReplyName = ".reply";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The vote on a large transaction can take long on a slow disk.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Servers close a connection after three minutes without a message.</summary>
    private static readonly TimeSpan KeepAliveEvery = TimeSpan.FromSeconds(30);

    private readonly Socket _socket;
    private readonly Stream _network;
    private readonly BufferedStream _input;
    private readonly BufferedStream _output;
    private readonly ArrayBufferWriter<byte> _message = new();
    private int _lastId;
    private long _sent;

    /// <summary>Connects to a database.</summary>
    /// <param name="address">The address of the node.</param>
    /// <param name="storage">The name of the database.</param>
    /// <param name="isReadOnly">Whether the client registers only to read.</param>
    /// <param name="tls">The certificates; null for a connection without TLS.</param>
    /// <exception cref="TransferInterruptedException">The node does not answer.</exception>
    /// <exception cref="ZeoErrorException">The node does not have the database.</exception>
    public ZeoClient(EndPoint address, string storage, bool isReadOnly, SslClientAuthenticationOptions? tls)
    {
        _socket = address is UnixDomainSocketEndPoint
            ? new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
            : new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            using var timeout = new CancellationTokenSource(ConnectTimeout);
            _socket.ConnectAsync(address, timeout.Token).AsTask().GetAwaiter().GetResult();
            _network = new NetworkStream(_socket)
            {
                ReadTimeout = (int)ConnectTimeout.TotalMilliseconds,
                WriteTimeout = (int)AnswerTimeout.TotalMilliseconds,
            };
            if (tls is not null)
            {
                var secured = new SslStream(_network);
                _network = secured;
                secured.AuthenticateAsClient(tls);
            }
            (_input, _output) = (new BufferedStream(_network, BufferBytes), new BufferedStream(_network, BufferBytes));
            var greeting = ReadMessage();
            if (!greeting.AsSpan().SequenceEqual("M5"u8))
            {
                throw new TransferInterruptedException("it does not speak the protocol M5 of ZEO");
            }
            Send(greeting);
            _network.ReadTimeout = (int)AnswerTimeout.TotalMilliseconds;
            LastTid = IdIn(Ask("register", (ref MessagePackWriter writer) =>
            {
                writer.WriteArrayHeader(2);
                writer.Write(storage);
                writer.Write(isReadOnly);
            }));
        }
        catch (Exception e)
        {
            _socket.Dispose();
            if (e is SocketException or OperationCanceledException or IOException or AuthenticationException)
            {
                throw new TransferInterruptedException(e.Message);
            }
            throw;
        }
    }

    /// <summary>The newest transaction of the cluster when the connection was made; 0 for none.</summary>
    public ulong LastTid { get; }

    /// <summary>Calls a method without an answer.</summary>
    /// <exception cref="TransferInterruptedException">The connection is lost.</exception>
    public void Tell(string method, ArgumentWriter arguments) => Call(0, wantsAnswer: false, method, arguments);

    /// <summary>Calls a method. <see cref="Answer"/> returns its answer after those of earlier calls.</summary>
    /// <exception cref="TransferInterruptedException">The connection is lost.</exception>
    public void Request(string method, ArgumentWriter arguments)
    {
        Call(++_lastId, wantsAnswer: true, method, arguments);
        Guard(_output.Flush);
    }

    /// <summary>Calls a method and waits for its answer.</summary>
    /// <param name="method">The method.</param>
    /// <param name="arguments">Writes the array of arguments.</param>
    /// <param name="push">Gets the name and the arguments of messages that arrive before the answer.</param>
    /// <returns>The encoded result.</returns>
    /// <exception cref="TransferInterruptedException">The connection is lost.</exception>
    /// <exception cref="ZeoErrorException">The node has refused the call.</exception>
    public ReadOnlyMemory<byte> Ask(
        string method, ArgumentWriter arguments, Action<string, ReadOnlyMemory<byte>>? push = null)
    {
        Request(method, arguments);
        return Answer(push);
    }

    /// <summary>Waits for the next answer.</summary>
    /// <param name="push">Gets the name and the arguments of messages that arrive before the answer.</param>
    /// <returns>The encoded result.</returns>
    /// <exception cref="TransferInterruptedException">The connection is lost.</exception>
    /// <exception cref="ZeoErrorException">The node has refused the call.</exception>
    public ReadOnlyMemory<byte> Answer(Action<string, ReadOnlyMemory<byte>>? push = null)
    {
        while (true)
        {
            var message = ReadMessage();
            var reader = new MessagePackReader(message);
            reader.ReadArrayHeader();
            reader.Skip(); // The number of the call. The order is enough, because a wrong one ends the copy.
            var isError = reader.ReadInt32() > 1;
            var name = reader.ReadString();
            var value = message.AsMemory((int)reader.Consumed);
            if (name != ReplyName)
            {
                push?.Invoke(name!, value);
                continue;
            }
            return isError ? throw ZeoErrorException.Read(value) : value;
        }
    }

    /// <summary>Shows the server that the client is alive, if nothing was sent for a while.</summary>
    public void KeepAlive()
    {
        if (Stopwatch.GetElapsedTime(_sent) > KeepAliveEvery)
        {
            Ask("ping", NoArguments);
        }
    }

    /// <summary>Writes an empty array.</summary>
    public static void NoArguments(ref MessagePackWriter writer) => writer.WriteArrayHeader(0);

    /// <summary>Writes a number of an object or a transaction.</summary>
    public static void WriteId(ref MessagePackWriter writer, ulong id)
    {
        writer.WriteBinHeader(sizeof(ulong));
        BinaryPrimitives.WriteUInt64BigEndian(writer.GetSpan(sizeof(ulong)), id);
        writer.Advance(sizeof(ulong));
    }

    /// <summary>Reads a number of an object or a transaction; nil is 0.</summary>
    public static ulong ReadId(ref MessagePackReader reader) =>
        reader.ReadBytes() is { } bytes ? BinaryPrimitives.ReadUInt64BigEndian(bytes.ToArray()) : 0;

    /// <summary>Reads an answer that is a number of a transaction.</summary>
    public static ulong IdIn(ReadOnlyMemory<byte> answer)
    {
        var reader = new MessagePackReader(answer);
        return ReadId(ref reader);
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose(); // Nothing that was not sent matters.

    private void Call(int id, bool wantsAnswer, string method, ArgumentWriter arguments)
    {
        _sent = Stopwatch.GetTimestamp();
        _message.ResetWrittenCount();
        var writer = new MessagePackWriter(_message);
        writer.WriteArrayHeader(4);
        writer.Write(id);
        writer.Write(!wantsAnswer);
        writer.Write(method);
        arguments(ref writer);
        writer.Flush();
        Send(_message.WrittenMemory);
    }

    private void Send(ReadOnlyMemory<byte> message) => Guard(() =>
    {
        Span<byte> length = stackalloc byte[LengthBytes];
        BinaryPrimitives.WriteInt32BigEndian(length, message.Length);
        _output.Write(length);
        _output.Write(message.Span);
    });

    private byte[] ReadMessage()
    {
        var message = Array.Empty<byte>();
        Guard(() =>
        {
            Span<byte> header = stackalloc byte[LengthBytes];
            _input.ReadExactly(header);
            var length = BinaryPrimitives.ReadUInt32BigEndian(header);
            message = length <= MessageBytesMax ? new byte[length] : throw new IOException("the answer is malformed");
            _input.ReadExactly(message);
        });
        return message;
    }

    private static void Guard(Action transfer)
    {
        try
        {
            transfer();
        }
        catch (IOException e)
        {
            throw new TransferInterruptedException(e.Message);
        }
    }
}

/// <summary>The connection is lost, or another client has changed the database. The copy can continue.</summary>
internal sealed class TransferInterruptedException(string message) : Exception(message);

/// <summary>The node has refused a call.</summary>
/// <param name="name">The name of the exception in Python.</param>
/// <param name="message">What the node says about it.</param>
internal sealed class ZeoErrorException(string name, string message) : Exception(message)
{
    /// <summary>The object or the blob does not exist.</summary>
    public bool IsMissing => name == "ZODB.POSException.POSKeyError";

    /// <summary>Reads the value of an error answer.</summary>
    public static ZeoErrorException Read(ReadOnlyMemory<byte> value)
    {
        var reader = new MessagePackReader(value);
        reader.ReadArrayHeader();
        var name = reader.ReadString() ?? "";
        var hasText = reader.NextMessagePackType == MessagePackType.Array && reader.ReadArrayHeader() > 0
            && reader.NextMessagePackType == MessagePackType.String;
        return new ZeoErrorException(name, hasText ? reader.ReadString()! : name);
    }
}
