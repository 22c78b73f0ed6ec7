using System.Text;
using Synod.Contracts.Messages;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulator.Tree;

internal sealed record Ace(int Permissions, string Scheme, string Id)
{
    public static readonly Ace[] Open = [new(31, "world", "anyone")];
}

/// <summary>A request as a client sends it.</summary>
internal sealed record Call(OpCode Op, params object?[] Fields)
{
    public static Call Create(string path, CreateMode mode = default, string? data = "", Ace[]? acl = null) => new(
        mode == CreateMode.Container ? OpCode.CreateContainer : OpCode.Create, path, data, acl ?? Ace.Open, (int)mode);

    public static Call CreateTtl(string path, long ttl) =>
        new(OpCode.CreateTtl, path, "", Ace.Open, (int)CreateMode.Ttl, ttl);

    public static Call Set(string path, string? data, int version = -1) => new(OpCode.SetData, path, data, version);

    public static Call Delete(string path, int version = -1) => new(OpCode.Delete, path, version);

    public static Call Get(string path, bool watch = false) => new(OpCode.GetData, path, watch);

    public static Call Exists(string path, bool watch = false) => new(OpCode.Exists, path, watch);

    public static Call Children(string path, bool watch = false) => new(OpCode.GetChildren, path, watch);

    public static Call Digest(string credentials) => new(OpCode.Auth, 0, "digest", credentials);

    public static Call Multi(params Call[] parts) => new(OpCode.Multi, [.. parts, -1, true, -1]);

    public static byte[] FrameOf(params object?[] fields)
    {
        var frame = new ByteWriter(64);
        frame.Int(0);
        Write(frame, fields);
        frame.PatchInt(0, frame.Length - sizeof(int));
        return frame.Span.ToArray();
    }

    public byte[] ToFrame(int xid) => FrameOf([xid, (int)Op, .. Fields]);

    public override string ToString() => $"{Op}({string.Join(", ", Fields.Select(static field => field switch
    {
        object[] list => $"[{string.Join(", ", list)}]",
        _ => field ?? "null",
    }))})";

    private static void Write(ByteWriter into, object?[] fields)
    {
        foreach (var field in fields)
        {
            Action write = field switch
            {
                int number => () => into.Int(number),
                long number => () => into.Long(number),
                bool flag => () => into.Bool(flag),
                string text => () => into.Buffer(Encoding.UTF8.GetBytes(text)),
                Ace entry => () => Write(into, [entry.Permissions, entry.Scheme, entry.Id]),
                Call part => () => Write(into, [(int)part.Op, false, -1, .. part.Fields]),
                object[] list => () => Write(into, [list.Length, .. list]),
                _ => () => into.BufferOrNull((byte[]?)field),
            };
            write();
        }
    }
}

internal sealed record Stat(
    long Czxid, long Mzxid, long Ctime, long Mtime, int Version, int Cversion, int Aversion, long Owner, int Length,
    int Children, long Pzxid)
{
    public const int Bytes = 68;

    public static Stat Read(ref JuteReader r) =>
        new(r.Long(), r.Long(), r.Long(), r.Long(), r.Int(), r.Int(), r.Int(), r.Long(), r.Int(), r.Int(), r.Long());
}

/// <summary>A reply or an event.</summary>
internal sealed record Reply(int Xid, long Zxid, ErrorCode Error, byte[] Body)
{
    public bool IsEvent => Xid == Frames.EventXid;

    /// <summary>The path or the data at the start of the body.</summary>
    public string? Text => new JuteReader(Body).ArrayOrNull() is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

    public string Event => $"{(EventType)new JuteReader(Body).Int()} {Encoding.UTF8.GetString(Body.AsSpan(12))}";

    public Stat Stat
    {
        get
        {
            var reader = new JuteReader(Body.AsSpan(^Stat.Bytes));
            return Stat.Read(ref reader);
        }
    }

    public string[] Names
    {
        get
        {
            var reader = new JuteReader(Body);
            return ReadNames(ref reader);
        }
    }

    public static string[] ReadNames(ref JuteReader reader)
    {
        var names = new string[reader.Count()];
        for (var i = 0; i < names.Length; i++)
        {
            names[i] = Encoding.UTF8.GetString(reader.Buffer());
        }
        return [.. names.Order(StringComparer.Ordinal)];
    }

    /// <summary>Reads a frame without its length.</summary>
    public static Reply Read(ReadOnlySpan<byte> frame)
    {
        var reader = new JuteReader(frame);
        return new Reply(reader.Int(), reader.Long(), (ErrorCode)reader.Int(), reader.Rest.ToArray());
    }
}
