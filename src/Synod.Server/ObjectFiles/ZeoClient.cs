using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using MessagePack;
using Synod.Hosting.Cluster;
using Synod.Objects.Client.Remote;
using Synod.Primitives.Network;
using Synod.Server.CommandLine;

namespace Synod.Server.ObjectFiles;

/// <summary>
/// A connection to the ZEO port of a node, for copies of a database. One thread uses it, and blocks while the node or
/// the file is slow. The messages are those of the client library (<see cref="ZeoFrames"/>).
/// </summary>
internal sealed class ZeoClient : IDisposable
{
    private const int LengthBytes = sizeof(int);
    private const int BufferBytes = 256 * 1024;
    private const int MessageBytesMax = 256 * 1024 * 1024;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The vote on a large transaction can take long on a slow disk.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Servers close a connection after three minutes without a message.</summary>
    private static readonly TimeSpan KeepAliveEvery = TimeSpan.FromSeconds(30);

    private readonly Socket _socket;
    private readonly Stream _network;
    private readonly BufferedStream _input;
    private readonly BufferedStream _output;
    private readonly ZeoFrames _frames = new();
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
        try
        {
            using var timeout = new CancellationTokenSource(ConnectTimeout);
            _socket = Connector.ConnectAsync(address, timeout.Token).GetAwaiter().GetResult();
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
            if (!ReadMessage().AsSpan().SequenceEqual(ZeoFrames.Version))
            {
                throw new TransferInterruptedException("it does not speak the protocol M5 of ZEO");
            }
            _frames.AddVersion(); // It leaves with the first call.
            _network.ReadTimeout = (int)AnswerTimeout.TotalMilliseconds;
            LastTid = IdIn(Ask("register", 2, (ref MessagePackWriter writer) =>
            {
                writer.WriteString(storage);
                writer.WriteBoolean(isReadOnly);
            }));
        }
        catch (Exception e)
        {
            _socket?.Dispose();
            if (e is SocketException or OperationCanceledException or IOException or AuthenticationException)
            {
                throw new TransferInterruptedException(e.GetBaseException().Message);
            }
            throw;
        }
    }

    public static ArgumentWriter NoArguments { get; } = static (ref MessagePackWriter _) => { };

    /// <summary>The newest transaction of the cluster when the connection was made; 0 for none.</summary>
    public ulong LastTid { get; }

    /// <summary>Calls a method without an answer.</summary>
    /// <exception cref="TransferInterruptedException">The connection is lost.</exception>
    public void Tell(string method, int count, ArgumentWriter arguments) => Call(0, method, count, arguments);

    /// <summary>Calls a method. <see cref="Answer"/> returns its answer after those of earlier calls.</summary>
    /// <exception cref="TransferInterruptedException">The connection is lost.</exception>
    public void Request(string method, int count, ArgumentWriter arguments)
    {
        Call(++_lastId, method, count, arguments);
        Guard(_output.Flush);
    }

    /// <summary>Calls a method and waits for its answer.</summary>
    /// <param name="method">The method.</param>
    /// <param name="count">The number of arguments.</param>
    /// <param name="arguments">Writes them.</param>
    /// <param name="push">Gets the name and the arguments of messages that arrive before the answer.</param>
    /// <returns>The encoded result.</returns>
    /// <exception cref="TransferInterruptedException">The connection is lost.</exception>
    /// <exception cref="ZeoErrorException">The node has refused the call.</exception>
    public ReadOnlyMemory<byte> Ask(
        string method, int count, ArgumentWriter arguments, Action<string, ReadOnlyMemory<byte>>? push = null)
    {
        Request(method, count, arguments);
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
            var header = ZeoHeader.Read(ref reader);
            var value = message.AsMemory((int)reader.BytesConsumed);
            if (header.IsReply)
            {
                // The order is enough to find the call, because a wrong one ends the copy.
                return header.IsError ? throw new ZeoErrorException(ZeoRefusal.Read(ref reader)) : value;
            }
            push?.Invoke(header.Method, value);
        }
    }

    /// <summary>Asks for the cluster of the node. Returns null if it has none yet.</summary>
    /// <exception cref="UserErrorException">The server is ZEO itself, which has the same default address.</exception>
    public ClusterMark? AskForCluster(string endpoint)
    {
        var info = new MessagePackReader(Ask("get_info", 0, NoArguments));
        for (var left = info.ReadMapHeader(); left > 0; left--)
        {
            if (info.ReadString() == ClusterMark.FieldName)
            {
                return ClusterMark.Parse(info.ReadString());
            }
            info.Skip();
        }
        throw OneCluster.OtherProgramAt(endpoint);
    }

    /// <summary>Shows the server that the client is alive, if nothing was sent for a while.</summary>
    public void KeepAlive()
    {
        if (Stopwatch.GetElapsedTime(_sent) > KeepAliveEvery)
        {
            Ask("ping", 0, NoArguments);
        }
    }

    /// <summary>Reads an answer that is a number of a transaction.</summary>
    public static ulong IdIn(ReadOnlyMemory<byte> answer)
    {
        var reader = new MessagePackReader(answer);
        return reader.ReadOptionalNumber();
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose(); // Nothing that was not sent matters.

    private void Call(int id, string method, int count, ArgumentWriter arguments)
    {
        _sent = Stopwatch.GetTimestamp();
        _frames.Add(id, method, count, arguments);
        Guard(() => _output.Write(_frames.Written.Span));
        _frames.Clear();
    }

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
internal sealed class ZeoErrorException(ZeoRefusal refusal) : Exception(refusal.Message)
{
    public bool IsMissing => refusal.IsMissing;
}
