using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>Commands on parts of a string.</summary>
internal static class RangeCommands
{
    public static CommandSpec[] All =>
    [
        new("append", 3, false, Append),
        new("strlen", 2, true, Length),
        new("getrange", 4, true, GetRange),
        new("substr", 4, true, GetRange),
        new("setrange", 4, false, SetRange) { WritesAt = OffsetOf },
    ];

    /// <summary>The number after the key, or 0.</summary>
    public static long OffsetOf(Arguments arguments) => Numbers.TryRead(arguments[2], out long offset) ? offset : 0;

    private static void Length(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (register.Allows(ValueKind.String, reply))
        {
            reply.Integer(register.Value.Length);
        }
    }

    private static void Append(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (register.Allows(ValueKind.String, reply)
            && TryWriteAt(register, register.Value.Length, arguments[2], reply))
        {
            reply.Integer(register.Value.Length);
        }
    }

    private static void GetRange(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out long start) || !Numbers.TryRead(arguments[3], out long end))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (register.Allows(ValueKind.String, reply))
        {
            // Unlike in a list, an end before the first byte means the first byte.
            var (from, count) = start < 0 && end < start
                ? (0, 0) : Clip(start, Math.Max(end, -register.Value.Length), register.Value.Length);
            reply.Bulk(register.Value.Slice(from, count));
        }
    }

    /// <summary>Resolves a range whose negative positions count from the end.</summary>
    /// <returns>The part of the range that exists.</returns>
    public static (int Start, int Count) Clip(long start, long end, int length)
    {
        var from = Math.Max(start < 0 ? start + length : start, 0);
        var to = Math.Min(end < 0 ? end + length : end, length - 1);
        return from > to || length == 0 ? (0, 0) : ((int)from, (int)(to - from + 1));
    }

    private static void SetRange(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out long offset))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (offset < 0)
        {
            reply.Error(Errors.OffsetOutOfRange);
            return;
        }
        if (register.Allows(ValueKind.String, reply)
            && (arguments[3].IsEmpty || TryWriteAt(register, offset, arguments[3], reply)))
        {
            reply.Integer(register.Value.Length);
        }
    }

    /// <summary>Replaces a part of the string; a gap before it is filled with zeros.</summary>
    public static bool TryWriteAt(RegisterEdit register, long offset, ReadOnlySpan<byte> part, ReplyWriter reply)
    {
        if (offset > RespLimits.ArgumentBytesMax - part.Length)
        {
            register.Refuse(KnownErrors.LongString, reply);
            return false;
        }
        part.CopyTo(register.EditString((int)offset + part.Length)[(int)offset..]);
        return true;
    }
}
