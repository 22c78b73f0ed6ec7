using System.Buffers.Text;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>Commands on strings that are numbers.</summary>
internal static class CounterCommands
{
    public static CommandSpec[] All =>
    [
        new("incr", 2, false, (register, _, reply) => Add(register, 1, reply)) { IsLight = true },
        new("decr", 2, false, (register, _, reply) => Add(register, -1, reply)) { IsLight = true },
        new("incrby", 3, false, IncrementBy) { IsLight = true },
        new("decrby", 3, false, DecrementBy) { IsLight = true },
        new("incrbyfloat", 3, false, IncrementByFloat),
    ];

    private static void IncrementBy(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out long change))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        Add(register, change, reply);
    }

    private static void DecrementBy(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out long change))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (change == long.MinValue)
        {
            reply.Error("ERR decrement would overflow");
            return;
        }
        Add(register, -change, reply);
    }

    private static void Add(RegisterEdit register, long change, ReplyWriter reply)
    {
        if (!register.Allows(ValueKind.String, reply))
        {
            return;
        }
        var value = 0L;
        if (register.Exists && !Numbers.TryRead(register.Value, out value))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        var sum = unchecked(value + change);
        if (((value ^ sum) & (change ^ sum)) < 0)
        {
            reply.Error(Errors.Overflow);
            return;
        }
        Span<byte> text = stackalloc byte[20];
        _ = Utf8Formatter.TryFormat(sum, text, out var length);
        register.Write(ValueKind.String, text[..length]);
        reply.Integer(sum);
    }

    private static void IncrementByFloat(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!register.Allows(ValueKind.String, reply))
        {
            return;
        }
        var value = register.Exists ? register.Value : "0"u8;
        register.Work.Spend(DecimalSum.Steps + value.Length);
        if (!Numbers.TryRead(value, out double _) || !Numbers.TryRead(arguments[2], out double _))
        {
            reply.Error(Errors.NoFloat);
            return;
        }
        if (DecimalSum.Of(value, arguments[2]) is not { } sum)
        {
            reply.Error(Errors.NotFinite);
            return;
        }
        register.Write(ValueKind.String, Encoding.ASCII.GetBytes(sum));
        reply.Bulk(sum);
    }
}
