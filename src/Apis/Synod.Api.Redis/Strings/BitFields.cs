using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>BITFIELD: integers of any width at any bit of a string.</summary>
internal static class BitFields
{
    private const int OperationSteps = 64;

    private const string NoType =
        "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";

    public static CommandSpec[] All =>
    [
        new("bitfield", -2, false, Execute) { WritesAt = LastOffsetOf },
        new("bitfield_ro", -2, true, Execute),
    ];

    /// <summary>The length that the string needs for the writes; null if there are none.</summary>
    private static long? LengthFor(List<Operation> operations) =>
        operations.Max(static each => each.Name == "GET" ? null : (long?)(each.Offset + each.Bits + 7) / 8);

    private static long LastOffsetOf(Arguments arguments)
    {
        var operations = new List<Operation>();
        return Read(arguments, operations) is null ? LengthFor(operations) ?? 0 : 0;
    }

    private static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var operations = new List<Operation>();
        var error = Read(arguments, operations);
        var length = LengthFor(operations);
        error ??= length is not null && arguments.Is(0, "BITFIELD_RO"u8)
            ? "ERR BITFIELD_RO only supports the GET subcommand" : null;
        if (error is not null)
        {
            reply.Error(error);
            return;
        }
        if (!register.Allows(ValueKind.String, reply)
            || (length > register.Value.Length && !RangeCommands.TryWriteAt(register, length.Value, [], reply)))
        {
            return;
        }
        register.Work.Spend(OperationSteps * operations.Count);
        reply.Array(operations.Count);
        foreach (var operation in operations)
        {
            var old = operation.Read(register.Value);
            if (operation.Name == "GET")
            {
                reply.Integer(old);
            }
            else if (operation.ResultOf(old) is { } result)
            {
                if (result != old)
                {
                    operation.Write(register.EditString(), result);
                }
                reply.Integer(operation.Name == "SET" ? old : result);
            }
            else
            {
                reply.Null();
            }
        }
    }

    /// <summary>Returns null, or the error.</summary>
    private static string? Read(Arguments arguments, List<Operation> operations)
    {
        var overflow = "WRAP";
        for (var i = 2; i < arguments.Count;)
        {
            var name = arguments.TextOf(i).ToUpperInvariant();
            var words = name switch { "OVERFLOW" => 2, "GET" => 3, "SET" or "INCRBY" => 4, _ => int.MaxValue };
            if (words > arguments.Count - i)
            {
                return Errors.Syntax;
            }
            if (name == "OVERFLOW")
            {
                overflow = arguments.TextOf(i + 1).ToUpperInvariant();
                if (overflow is not ("WRAP" or "SAT" or "FAIL"))
                {
                    return "ERR Invalid OVERFLOW type specified";
                }
                i += words;
                continue;
            }
            if (arguments[i + 1] is not [((byte)'i' or (byte)'u') and var sign, .. var width]
                || !Numbers.TryRead(width, out long bits) || bits < 1 || bits > (sign == 'i' ? 64 : 63))
            {
                return NoType;
            }
            var (isIndex, operand) = (arguments[i + 2].StartsWith("#"u8), 0L);
            if (!Numbers.TryRead(arguments[i + 2][(isIndex ? 1 : 0)..], out long offset)
                || offset < 0 || offset > BitCommands.OffsetMax / (isIndex ? bits : 1))
            {
                return BitCommands.NoOffset;
            }
            if (name != "GET" && !Numbers.TryRead(arguments[i + 3], out operand))
            {
                return Errors.NoInteger;
            }
            operations.Add(new(name, sign == 'i', (int)bits, isIndex ? offset * bits : offset, operand, overflow));
            i += words;
        }
        return null;
    }

    private sealed record Operation(string Name, bool IsSigned, int Bits, long Offset, long Operand, string Overflow)
    {
        public long Read(ReadOnlySpan<byte> bytes)
        {
            var value = 0L;
            for (var i = 0; i < Bits; i++)
            {
                value = (value << 1) + BitCommands.BitAt(bytes, Offset + i);
            }
            return Wrap(value);
        }

        public void Write(Span<byte> bytes, long value)
        {
            for (var offset = Offset + Bits - 1; offset >= Offset; offset--, value >>= 1)
            {
                var difference = BitCommands.BitAt(bytes, offset) ^ (value & 1);
                bytes[(int)(offset >> 3)] ^= (byte)(difference << (7 - (int)(offset & 7)));
            }
        }

        /// <summary>Returns null if the result does not fit, and the operation must fail then.</summary>
        public long? ResultOf(long old)
        {
            var max = (Int128.One << (IsSigned ? Bits - 1 : Bits)) - 1;
            var exact = Name != "SET" ? (Int128)old + Operand : IsSigned ? (Int128)Operand : (Int128)(ulong)Operand;
            var nearest = Int128.Clamp(exact, IsSigned ? -max - 1 : 0, max);
            return nearest == exact || Overflow == "SAT"
                ? (long)nearest : Overflow == "WRAP" ? Wrap((long)exact) : null;
        }

        private long Wrap(long value) => IsSigned ? value << (64 - Bits) >> (64 - Bits) : value & ((1L << Bits) - 1);
    }
}
