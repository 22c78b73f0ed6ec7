using System.Numerics;
using System.Runtime.InteropServices;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>Commands on the bits of strings. Bit 0 is the highest bit of the first byte.</summary>
internal static class BitCommands
{
    public const string NoOffset = "ERR bit offset is not an integer or out of range";

    /// <summary>Redis refuses higher offsets. A write is also limited by the size of a string.</summary>
    public const long OffsetMax = uint.MaxValue;

    public static CommandSpec[] All =>
    [
        new("getbit", 3, true, GetOrSet),
        new("setbit", 4, false, GetOrSet)
        {
            WritesAt = static arguments => RangeCommands.OffsetOf(arguments) >> 3,
        },
        new("bitcount", -2, true, Count),
        new("bitpos", -3, true, Find),
        new("bitop", -4, false, Combine, new KeyPlaces(2, -1)),
    ];

    /// <summary>A bit behind the end is 0.</summary>
    public static int BitAt(ReadOnlySpan<byte> bytes, long offset) =>
        offset >> 3 < bytes.Length ? (bytes[(int)(offset >> 3)] >> (7 - (int)(offset & 7))) & 1 : 0;

    private static void GetOrSet(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var bit = 0L;
        var error = !Numbers.TryRead(arguments[2], out long offset) || offset is < 0 or > OffsetMax ? NoOffset
            : arguments.Count == 4 && (!Numbers.TryRead(arguments[3], out bit) || bit is not (0 or 1))
            ? "ERR bit is not an integer or out of range" : null;
        if (error is not null)
        {
            reply.Error(error);
            return;
        }
        if (!register.Allows(ValueKind.String, reply))
        {
            return;
        }
        var (old, index) = (BitAt(register.Value, offset), (int)(offset >> 3));
        var isInside = index < register.Value.Length;
        var changed = (isInside ? register.Value[index] : 0) ^ (old == bit ? 0 : 0x80 >> (int)(offset & 7));
        if (arguments.Count == 3 || (isInside && old == bit)
            || RangeCommands.TryWriteAt(register, index, [(byte)changed], reply))
        {
            reply.Integer(old);
        }
    }

    /// <summary>BITCOUNT key [start end [BYTE|BIT]].</summary>
    private static void Count(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!register.Exists)
        {
            reply.Integer(0);
        }
        else if (register.Allows(ValueKind.String, reply) && RangeOf(register, arguments, 2, reply) is var (first, end))
        {
            var value = register.Value;
            var count = 0L;
            for (; first < end && (first & 7) != 0; first++)
            {
                count += BitAt(value, first);
            }
            for (; first < end && (end & 7) != 0; end--)
            {
                count += BitAt(value, end - 1);
            }
            var whole = value[(int)(first >> 3)..(int)(end >> 3)];
            foreach (var word in MemoryMarshal.Cast<byte, ulong>(whole))
            {
                count += BitOperations.PopCount(word);
            }
            foreach (var last in whole[(whole.Length & ~7)..])
            {
                count += BitOperations.PopCount(last);
            }
            reply.Integer(count);
        }
    }

    /// <summary>BITPOS key bit [start [end [BYTE|BIT]]].</summary>
    private static void Find(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out long bit))
        {
            reply.Error(Errors.NoInteger);
        }
        else if (bit is not (0 or 1))
        {
            reply.Error("ERR The bit argument must be 1 or 0.");
        }
        else if (!register.Exists)
        {
            reply.Integer(-bit);
        }
        else if (register.Allows(ValueKind.String, reply) && RangeOf(register, arguments, 3, reply) is var (first, end))
        {
            var value = register.Value;
            var offset = first;
            while (offset < end && BitAt(value, offset) != bit)
            {
                if ((++offset & 7) == 0)
                {
                    var skipped = value[(int)(offset >> 3)..(int)((end + 7) >> 3)].IndexOfAnyExcept((byte)(bit - 1));
                    offset = skipped < 0 ? end : offset + (8L * skipped);
                }
            }
            // Without an end, zeros follow the string.
            reply.Integer(offset < end ? offset : bit == 0 && first < end && arguments.Count < 5 ? end : -1);
        }
    }

    /// <summary>Reads a range as its first bit and the bit after it; null if the answer is an error.</summary>
    private static (long First, long End)? RangeOf(
        RegisterEdit register, Arguments arguments, int index, ReplyWriter reply)
    {
        var (start, last, given, isCount) = (0L, -1L, arguments.Count - index, index == 2);
        var inBits = given == 3 && arguments.Is(index + 2, "BIT"u8);
        var hasUnit = given < 3 || inBits || arguments.Is(index + 2, "BYTE"u8);
        var error = given > 3 || (isCount && given == 1) ? Errors.Syntax
            : given > 0 && !Numbers.TryRead(arguments[index], out start) ? Errors.NoInteger
            : !isCount && !hasUnit ? Errors.Syntax
            : given > 1 && !Numbers.TryRead(arguments[index + 1], out last) ? Errors.NoInteger : null;
        if (error is null && isCount && start < 0 && last < start)
        {
            return (0, 0);
        }
        if (error is not null || !hasUnit)
        {
            reply.Error(error ?? Errors.Syntax);
            return null;
        }
        var (unit, length) = inBits ? (1L, 8 * register.Value.Length) : (8L, register.Value.Length);
        var (from, count) = RangeCommands.Clip(start, Math.Max(last, -length), length);
        register.Work.SpendCopy(count * unit / 8);
        return (from * unit, (from + count) * unit);
    }

    /// <summary>BITOP AND|OR|XOR|NOT target source...</summary>
    private static void Combine(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var (operation, target, length) = (arguments.TextOf(1).ToUpperInvariant(), keys.Of(arguments[2]), 0);
        if (operation is not ("AND" or "OR" or "XOR") && (operation, arguments.Count) != ("NOT", 4))
        {
            reply.Error(operation == "NOT" ? "ERR BITOP NOT must be called with a single source key." : Errors.Syntax);
            return;
        }
        for (var i = 3; i < arguments.Count; i++)
        {
            if (!keys.Of(arguments[i]).Allows(ValueKind.String, reply))
            {
                return;
            }
            length = Math.Max(length, keys.Of(arguments[i]).Value.Length);
        }
        if (StringCommands.IsLock(target, reply))
        {
            return;
        }
        keys.Work.SpendCopy(4L * length * (arguments.Count - 3));
        var (result, source) = (new ulong[(length + 7) / 8], new ulong[(length + 7) / 8]);
        result.AsSpan().Fill(operation is "AND" or "NOT" ? ulong.MaxValue : 0);
        var letter = operation[0];
        for (var i = 3; i < arguments.Count; i++)
        {
            source.AsSpan().Clear();
            keys.Of(arguments[i]).Value.CopyTo(MemoryMarshal.AsBytes(source.AsSpan()));
            for (var j = 0; j < result.Length; j++)
            {
                result[j] = letter switch
                {
                    'A' => result[j] & source[j],
                    'O' => result[j] | source[j],
                    _ => result[j] ^ source[j],
                };
            }
        }
        if (length > 0)
        {
            StringCommands.Replace(target, MemoryMarshal.AsBytes(result.AsSpan())[..length], default);
        }
        else if (target.Exists)
        {
            target.Delete();
        }
        reply.Integer(length);
    }
}
