using Synod.Contracts.Messages;

namespace Synod.ZooKeeper.Protocol;

/// <summary>The frames of the protocol: a length, a header and a body.</summary>
internal static class Frames
{
    public const int LengthBytes = sizeof(int);

    /// <summary>By default the longest request, and the longest reply that clients accept.</summary>
    public const int BytesMax = 0xFFFFF;

    public const int PasswordBytes = 16;
    public const int EventXid = -1;
    public const int PingXid = -2;

    private const int ReplyHeaderBytes = 16;
    private const int ConnectedState = 3;

    /// <summary>The request that ends a session, with the xid 0.</summary>
    public static ReadOnlyMemory<byte> CloseSession { get; } =
        new byte[] { 0, 0, 0, 8, 0, 0, 0, 0, 255, 255, 255, 245 };

    /// <summary>Whether the operation goes through the log.</summary>
    public static bool IsWrite(this OpCode op) =>
        op.IsCreate() || op is OpCode.Delete or OpCode.SetData or OpCode.SetAcl or OpCode.Check or OpCode.Multi
            or OpCode.CloseSession;

    public static bool IsCreate(this OpCode op) =>
        op is OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl;

    public static void Reply(this ByteWriter into, int xid, long zxid, ErrorCode error, ReadOnlySpan<byte> body)
    {
        body = error == ErrorCode.Ok ? body : default;
        into.Int(ReplyHeaderBytes + body.Length);
        into.Int(xid);
        into.Long(zxid);
        into.Int((int)error);
        into.Raw(body);
    }

    public static void Event(this ByteWriter into, EventType type, ReadOnlySpan<byte> path)
    {
        into.Int(ReplyHeaderBytes + (3 * sizeof(int)) + path.Length);
        into.Int(EventXid);
        into.Long(-1);
        into.Int((int)ErrorCode.Ok);
        into.Int((int)type);
        into.Int(ConnectedState);
        into.Buffer(path);
    }

    /// <summary>The header of one part of a multi.</summary>
    public static void Part(this ByteWriter into, OpCode op, ErrorCode error = ErrorCode.Ok)
    {
        into.Int((int)op);
        into.Bool(false);
        into.Int((int)error);
    }

    public static void FailedPart(this ByteWriter into, ErrorCode error)
    {
        into.Part(OpCode.Error, error);
        into.Int((int)error);
    }

    public static void EndOfParts(this ByteWriter into)
    {
        into.Int(-1);
        into.Bool(true);
        into.Int(-1);
    }

    /// <summary>The part that has failed a multi and its error, from the body of its reply.</summary>
    public static (int Part, ErrorCode Error) FailureOfParts(JuteReader reply)
    {
        var (part, error) = (-1, ErrorCode.Ok);
        while (error == ErrorCode.Ok && TryReadPart(ref reply, out var op) && op == OpCode.Error)
        {
            (part, error) = (part + 1, (ErrorCode)reply.Int());
        }
        return (part, error);
    }

    /// <summary>Reads the header of a part. Returns false at the end of the parts, and for malformed bytes.</summary>
    public static bool TryReadPart(ref JuteReader reader, out OpCode op)
    {
        op = (OpCode)reader.Int();
        var isEnd = reader.Bool();
        reader.Int();
        return !isEnd && !reader.IsBad;
    }
}
