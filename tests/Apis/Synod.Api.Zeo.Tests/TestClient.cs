using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using MessagePack;

namespace Synod.Api.Zeo.Tests;

/// <summary>
/// A small client of the protocol. Values are shown as text: <c>#5</c> is a number of an object or transaction.
/// </summary>
internal sealed class TestClient : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly Queue<string> _pushes = new();
    private int _lastId;

    public TestClient(ServerUnderTest server, string? database = null)
        : this(server.SocketPath, database)
    {
    }

    public TestClient(string socketPath, string? database)
    {
        _socket.SendTimeout = _socket.ReceiveTimeout = (int)Patience.TotalMilliseconds;
        _socket.Connect(new UnixDomainSocketEndPoint(socketPath));
        Assert.Equal("M5"u8, ReadMessage());
        if (database is not null)
        {
            Write("M5"u8);
            Assert.StartsWith("#", Ask("register", database, false), StringComparison.Ordinal);
        }
    }

    /// <summary>The next message that answers no request, if it comes before the next answer or in time.</summary>
    public string NextPush()
    {
        while (_pushes.Count == 0)
        {
            Assert.Null(ReadAnswer());
        }
        return _pushes.Dequeue();
    }

    /// <summary>The commits of others that were reported before the last answer, and not taken yet.</summary>
    public IEnumerable<ulong> TakeReportedCommits()
    {
        while (_pushes.TryDequeue(out var push))
        {
            if (push.StartsWith("invalidateTransaction[", StringComparison.Ordinal))
            {
                yield return IdOf(push.Split('[', ',')[1]);
            }
        }
    }

    public string Ask(string method, params object?[] arguments)
    {
        Call(method, arguments);
        return Answer();
    }

    public string Answer()
    {
        while (true)
        {
            if (ReadAnswer() is { } answer)
            {
                return answer;
            }
        }
    }

    /// <summary>Sends a request, and does not wait for the answer.</summary>
    public void Call(string method, params object?[] arguments) => Send(++_lastId, isAsync: false, method, arguments);

    /// <summary>Sends a request without an answer.</summary>
    public void Tell(string method, params object?[] arguments) => Send(0, isAsync: true, method, arguments);

    /// <summary>Begins a transaction and stores objects.</summary>
    public void Store(int transaction, params (ulong Oid, ulong Seen, string Data)[] objects)
    {
        Tell("tpc_begin", transaction, Bytes("me"), Bytes("test"), new Dictionary<string, string>(), null, " ");
        foreach (var (oid, seen, data) in objects)
        {
            Tell("storea", oid, seen, Bytes(data), transaction);
        }
    }

    /// <summary>Stores an object and commits.</summary>
    public ulong Commit(int transaction, params (ulong Oid, ulong Seen, string Data)[] objects)
    {
        Store(transaction, objects);
        var vote = Ask("vote", transaction);
        Assert.True(vote == "[]", vote);
        return IdOf(Ask("tpc_finish", transaction));
    }

    public void Write(ReadOnlySpan<byte> message)
    {
        var bytes = new byte[4 + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(bytes, message.Length);
        message.CopyTo(bytes.AsSpan(4));
        _socket.Send(bytes);
    }

    /// <summary>Sends a message without its last byte.</summary>
    public void WriteIncomplete(int length)
    {
        var bytes = new byte[4 + length - 1];
        BinaryPrimitives.WriteInt32BigEndian(bytes, length);
        _socket.Send(bytes);
    }

    /// <summary>Waits until the server closes the connection.</summary>
    public void ReadToEnd()
    {
        var buffer = new byte[4096];
        try
        {
            while (_socket.Receive(buffer) > 0)
            {
                // Earlier answers do not matter.
            }
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The server has closed the connection before it has read everything.
        }
    }

    public byte[] ReadMessage()
    {
        var header = Read(4);
        return Read(BinaryPrimitives.ReadInt32BigEndian(header));
    }

    public void Dispose() => _socket.Dispose();

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static ulong IdOf(string text) => ulong.Parse(text.AsSpan(1), CultureInfo.InvariantCulture);

    private void Send(object id, bool isAsync, string method, object?[] arguments)
    {
        var writer = new MessagePackWriter();
        writer.WriteArrayHeader(4);
        Write(ref writer, id);
        writer.WriteBoolean(isAsync);
        writer.WriteString(method);
        writer.WriteArrayHeader(arguments.Length);
        foreach (var argument in arguments)
        {
            Write(ref writer, argument);
        }
        Write(writer.ToArray());
        writer.Dispose();
    }

    /// <summary>Reads a message. Returns null if it answers no request.</summary>
    private string? ReadAnswer()
    {
        var reader = new MessagePackReader(ReadMessage());
        Assert.Equal(4, reader.ReadArrayHeader());
        var id = Text(ref reader);
        var flag = Text(ref reader);
        var method = reader.ReadString()!;
        var value = Text(ref reader);
        if (method == ".reply")
        {
            Assert.NotEqual("0", id);
            return flag == "2" ? "error " + value : value;
        }
        _pushes.Enqueue(method + value);
        return null;
    }

    private byte[] Read(int count)
    {
        var bytes = new byte[count];
        for (var read = 0; read < count;)
        {
            var more = _socket.Receive(bytes.AsSpan(read));
            Assert.True(more > 0, "the server has closed the connection");
            read += more;
        }
        return bytes;
    }

    private static void Write(ref MessagePackWriter writer, object? value)
    {
        switch (value)
        {
            case null:
                writer.WriteNil();
                break;
            case ulong id:
                var bytes = new byte[8];
                BinaryPrimitives.WriteUInt64BigEndian(bytes, id);
                writer.WriteBinary(bytes);
                break;
            case int number:
                writer.WriteInt64(number);
                break;
            case double number:
                writer.WriteDouble(number);
                break;
            case bool truth:
                writer.WriteBoolean(truth);
                break;
            case string text:
                writer.WriteString(text);
                break;
            case byte[] data:
                writer.WriteBinary(data);
                break;
            case ReadOnlyMemory<byte> encoded:
                writer.WriteRaw(encoded.Span);
                break;
            case int[] numbers:
                writer.WriteArrayHeader(numbers.Length);
                foreach (var number in numbers)
                {
                    writer.WriteInt64(number);
                }
                break;
            case Dictionary<string, string> map:
                writer.WriteMapHeader(map.Count);
                foreach (var (key, entry) in map)
                {
                    writer.WriteString(key);
                    writer.WriteString(entry);
                }
                break;
            case object?[] items:
                writer.WriteArrayHeader(items.Length);
                foreach (var item in items)
                {
                    Write(ref writer, item);
                }
                break;
            default:
                throw new ArgumentException($"a value of type {value.GetType()}");
        }
    }

    private static string Text(ref MessagePackReader reader)
    {
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Nil:
                reader.Skip();
                return "nil";
            case MessagePackType.Boolean:
                return reader.ReadBoolean() ? "true" : "false";
            case MessagePackType.Integer:
                return reader.ReadInt64().ToString(CultureInfo.InvariantCulture);
            case MessagePackType.Float:
                return reader.ReadDouble().ToString("F0", CultureInfo.InvariantCulture);
            case MessagePackType.String:
                return reader.ReadString()!;
            case MessagePackType.Binary:
                var bytes = reader.ReadBinary();
                return bytes.Length == 8
                    ? "#" + BinaryPrimitives.ReadUInt64BigEndian(bytes).ToString(CultureInfo.InvariantCulture)
                    : $"'{Encoding.UTF8.GetString(bytes)}'";
            case MessagePackType.Array:
                var items = new string[reader.ReadArrayHeader()];
                for (var i = 0; i < items.Length; i++)
                {
                    items[i] = Text(ref reader);
                }
                return $"[{string.Join(", ", items)}]";
            default:
                var entries = new string[reader.ReadMapHeader()];
                for (var i = 0; i < entries.Length; i++)
                {
                    entries[i] = $"{Text(ref reader)}: {Text(ref reader)}";
                }
                return $"{{{string.Join(", ", entries)}}}";
        }
    }
}
