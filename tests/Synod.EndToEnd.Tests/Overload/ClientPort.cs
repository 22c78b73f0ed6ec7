using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using MessagePack;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>Bytes to send, and the text that shows their success in the answer.</summary>
internal sealed record Step(byte[] Request, string Success);

/// <summary>
/// The requests of one protocol as bytes, so that every load can send them in full, in part, or without reading.
/// </summary>
internal abstract class ClientPort(string name, int number, string failure)
{
    private readonly ConcurrentDictionary<int, bool> _longKeys = [];

    public string Name => name;

    public int Number => number;

    /// <summary>Matches a complete error.</summary>
    public Regex Failure { get; } = new(failure, RegexOptions.Singleline);

    /// <summary>A part of the error of a full store; null if the data lies on disk.</summary>
    public abstract string? FullText { get; }

    /// <summary>The length of the values that fill the store fastest.</summary>
    public virtual int FillBytes => 500_000;

    /// <summary>What begins each connection.</summary>
    public virtual Step[] Greeting => [];

    /// <summary>A request that fails through the fault of its client.</summary>
    public abstract Step Mistake { get; }

    /// <summary>The first step carries the value.</summary>
    public abstract Step[] Write(int key, int valueBytes);

    public abstract Step Read(int key);

    public abstract Step[] Delete(int key);

    protected const string ValueStart = "vvvvvvvvv";

    /// <summary>The key-value store moves long values to the disk, so only long keys fill its memory.</summary>
    protected byte[] KeyOf(char prefix, int key, int valueBytes = 0)
    {
        if (valueBytes == FillBytes)
        {
            _longKeys[key] = true;
        }

        return Bytes($"{prefix}{key}".PadRight(_longKeys.ContainsKey(key) ? FillBytes : 0));
    }

    protected static byte[] Value(int bytes)
    {
        var value = new byte[bytes];
        value.AsSpan().Fill((byte)'v');
        return value;
    }

    protected static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    protected static byte[] Http(string request, byte[] body, string headers = "") =>
        [.. Bytes($"{request} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}Content-Length: {body.Length}\r\n\r\n"), .. body];
}

internal sealed class EtcdPort(int number) : ClientPort("etcd", number, @"HTTP/1.1 [45].*\}")
{
    public override string FullText => "database space exceeded";

    public override Step Mistake => new(Call("range", 1, ",\"revision\":1000000"), ValueStart);

    public override Step[] Write(int key, int valueBytes) =>
        [
            new(
                Call("put", key, $",\"value\":\"{Convert.ToBase64String(Value(valueBytes))}\"", valueBytes),
                "\"revision\""),
        ];

    public override Step Read(int key) => new(Call("range", key), Convert.ToBase64String(Bytes(ValueStart)));

    public override Step[] Delete(int key) => [new(Call("deleterange", key), "\"revision\"")];

    private byte[] Call(string method, int key, string more = "", int valueBytes = 0) => Http(
        $"POST /v3/kv/{method}", Bytes($"{{\"key\":\"{Convert.ToBase64String(KeyOf('e', key, valueBytes))}\"{more}}}"));
}

internal sealed class RedisPort(int number) : ClientPort("Redis", number, @"^-.*\r\n")
{
    public override string FullText => "-OOM ";

    public override Step Mistake => new(Command("INCR", 1), ValueStart);

    public override Step[] Write(int key, int valueBytes) => [new(Command("SET", key, Value(valueBytes)), "+OK")];

    public override Step Read(int key) => new(Command("GET", key), ValueStart);

    public override Step[] Delete(int key) => [new(Command("DEL", key), ":")];

    public static Step Script(string script, string answer) =>
        new(Bytes($"*3\r\n$4\r\nEVAL\r\n${script.Length}\r\n{script}\r\n$1\r\n0\r\n"), answer);

    public static byte[] Command(string name, int key, params byte[][] more)
    {
        using var output = new MemoryStream();
        output.Write(Bytes($"*{2 + more.Length}\r\n"));
        foreach (var word in (byte[][])[Bytes(name), Bytes($"r{key}"), .. more])
        {
            output.Write(Bytes($"${word.Length}\r\n"));
            output.Write(word);
            output.Write("\r\n"u8);
        }
        return output.ToArray();
    }
}

internal sealed class S3Port(int number) : ClientPort("S3", number, @"HTTP/1.1 [45].*(</Error>|Length: 0\r)")
{
    private static readonly string s_metadata = $"x-amz-meta-note: {new string('m', 7_500)}\r\n";

    public static Step CreateBucket { get; } = new(Http("PUT /bucket", []), "HTTP/1.1 200");

    public override string FullText => "InsufficientStorage";

    public override Step Mistake => Read(0);

    public override int FillBytes => 4_000;

    public override Step[] Write(int key, int valueBytes) =>
        [new(Http($"PUT /bucket/{key}", Value(valueBytes), s_metadata), "HTTP/1.1 200")];

    public override Step Read(int key) => new(Http($"GET /bucket/{key}", []), ValueStart);

    public override Step[] Delete(int key) => [new(Http($"DELETE /bucket/{key}", []), "HTTP/1.1 204")];
}

internal sealed class ZeroMqPort(int number) : ClientPort("ZeroMQ", number, "(not-done|unknown).{8}")
{
    private const string Done = "\u0004done";

    public override string FullText => "is full";

    public override Step Mistake => new(Request("unknown", 1), Done);

    public override Step[] Greeting =>
    [
        new([0xFF,
            .. new byte[8], 0x7F, 3, 0, .. "NULL"u8, .. new byte[48], 4, 28, 5, .. "READY"u8, 11, .. "Socket-Type"u8,
            0, 0, 0, 6, .. "DEALER"u8], "ROUTER"),
    ];

    public override Step[] Write(int key, int valueBytes) => [new(Request("put", key, Value(valueBytes)), Done)];

    public override Step Read(int key) => new(Request("get", key), ValueStart);

    public override Step[] Delete(int key) => [new(Request("delete", key), Done)];

    /// <summary>Lists the keys with the prefix <c>z0</c>. It succeeds with a page that names the next one.</summary>
    public Step List(string nextKey) => new(Request("list", 0), nextKey);

    private byte[] Request(string command, int key, params byte[][] more)
    {
        byte[][] frames = [Bytes(command), [], Bytes("1"), KeyOf('z', key, more.Sum(m => m.Length)), .. more];
        using var output = new MemoryStream();
        var head = new byte[9];
        for (var i = 0; i < frames.Length; i++)
        {
            head[0] = (byte)(i < frames.Length - 1 ? 3 : 2); // A long frame, and whether more follow.
            BinaryPrimitives.WriteInt64BigEndian(head.AsSpan(1), frames[i].Length);
            output.Write(head);
            output.Write(frames[i]);
        }
        return output.ToArray();
    }
}

internal sealed class ZeoPort(int number) : ClientPort("ZEO", number, "\u0002\u00A6\\.reply.{40}")
{
    public override string? FullText => null;

    public override Step Mistake => new(Call(4, "loadBefore", "no id", Id(1)), ValueStart);

    public override Step[] Greeting => [new([0, 0, 0, 2, .. "M5"u8, .. Call(1, "register", "1", false)], Reply(1))];

    public override Step[] Write(int key, int valueBytes) => Write(key, valueBytes, 1);

    public static Step[] Write(int firstKey, int valueBytes, int objects)
    {
        using var output = new MemoryStream();
        output.Write(Call(0, "tpc_begin", 1, Bytes("me"), Bytes("load"), new Dictionary<string, string>(), null, " "));
        for (var i = 0; i < objects; i++)
        {
            output.Write(Call(0, "storea", Id(firstKey + i), Id(0), Value(valueBytes), 1));
        }
        output.Write(Call(2, "vote", 1));
        return [new(output.ToArray(), Reply(2)), new(Call(3, "tpc_finish", 1), Reply(3))];
    }

    public override Step Read(int key) => new(Call(4, "loadBefore", Id(key), Id(long.MaxValue)), ValueStart);

    public override Step[] Delete(int key) => [];

    private static string Reply(int id) => $"{(char)id}\0\u00A6.reply";

    private static byte[] Id(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    /// <summary>A call with the id 0 has no answer.</summary>
    private static byte[] Call(int id, string method, params object?[] arguments)
    {
        var message = MessagePackSerializer.Serialize<object?[]>([id, id == 0, method, arguments]);
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, message.Length);
        return [.. length, .. message];
    }
}

/// <summary>Every request has the xid "xid!". An error has a negative code after the zxid.</summary>
internal sealed class ZooKeeperPort(int number) : ClientPort("ZooKeeper", number, "xid!.{8}\u00FF{3}.")
{
    private const string Xid = "xid!";
    private const int AllPermissions = 31;

    public override string FullText => "\u00FF\u00FF\u00FF\u0083";

    public override Step Mistake => Read(0);

    public override Step[] Greeting =>
        [new(Sized([.. new byte[12], .. Int(40_000), .. new byte[8], .. Sized(new byte[16])]), "\0\0\0\u0010")];

    public static Step CloseSession { get; } = new(Sized([.. Bytes(Xid), .. Int(-11)]), Xid);

    public override Step[] Write(int key, int valueBytes) => [new(Request(1, key, Node(valueBytes, mode: 0)), Xid)];

    /// <summary>Creates a node with the permissions for anyone.</summary>
    public static Step Create(string path, int valueBytes, int permissions = AllPermissions) => new(
        Sized([.. Bytes(Xid), .. Int(1), .. Sized(Bytes(path)), .. Node(valueBytes, mode: 0, permissions)]), Xid);

    /// <summary>Its answer has the xid -4.</summary>
    public static Step LogIn(string credentials) => new(
        Sized([.. Int(-4), .. Int(100), .. Int(0), .. Sized(Bytes("digest")), .. Sized(Bytes(credentials))]),
        "\u00FF\u00FF\u00FF\u00FC");

    /// <summary>One multi that creates ephemeral nodes.</summary>
    public static Step CreateEphemerals(int firstKey, int count) => new(
        Sized([
            .. Bytes(Xid), .. Int(14),
            .. Enumerable.Range(firstKey, count).SelectMany(
                static key => (byte[])[.. Int(1), 0, .. Int(-1), .. Sized(Bytes($"/{key}")), .. Node(0, mode: 1)]),
            .. Int(-1), 1, .. Int(-1)]),
        "\u00FF\u00FF\u00FF\u00FF\u0001\u00FF\u00FF\u00FF\u00FF");

    public override Step Read(int key) => new(Request(4, key, [0]), ValueStart);

    public override Step[] Delete(int key) => [new(Request(2, key, Int(-1)), Xid)];

    private static byte[] Node(int valueBytes, int mode, int permissions = AllPermissions) =>
    [
        .. Sized(Value(valueBytes)), .. Int(1), .. Int(permissions), .. Sized(Bytes("world")),
        .. Sized(Bytes("anyone")), .. Int(mode),
    ];

    private static byte[] Request(int op, int key, byte[] rest) =>
        Sized([.. Bytes(Xid), .. Int(op), .. Sized(Bytes($"/{key}")), .. rest]);

    private static byte[] Sized(byte[] bytes) => [.. Int(bytes.Length), .. bytes];

    private static byte[] Int(int number) =>
        [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number];
}
