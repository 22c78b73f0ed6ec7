using System.Globalization;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>Commands on hashes. The entries are names and values in turn, in the order in which they were added.</summary>
internal static class HashCommands
{
    public static readonly KeyCommand[] All =
    [
        new("hset", -4, false, Set),
        new("hmset", -4, false, Set),
        new("hsetnx", 4, false, SetIfAbsent),
        new("hget", 3, true, Get),
        new("hmget", -3, true, GetSeveral),
        new("hgetall", 2, true, GetAll),
        new("hdel", -3, false, Delete),
        new("hexists", 3, true, (register, arguments, reply) =>
            Read(register, reply, entries => reply.Integer(entries.Count > 0), arguments[2])),
        new("hlen", 2, true, (register, _, reply) =>
            Read(register, reply, entries => reply.Integer(entries.Count / 2))),
        new("hkeys", 2, true, (register, _, reply) =>
            Read(register, reply, entries => Entries.WriteArray(EverySecond(entries, 0), reply))),
        new("hvals", 2, true, (register, _, reply) =>
            Read(register, reply, entries => Entries.WriteArray(EverySecond(entries, 1), reply))),
        new("hstrlen", 3, true, (register, arguments, reply) =>
            Read(register, reply, entries => reply.Integer(entries.Count > 0 ? entries[1].Length : 0), arguments[2])),
        new("hincrby", 4, false, IncrementBy),
        new("hincrbyfloat", 4, false, IncrementByFloat),
        new("hscan", -3, true, (register, arguments, reply) =>
        {
            if (register.Allows(ValueKind.Hash, reply))
            {
                Entries.Scan(Entries.Read(register), 2, arguments, reply);
            }
        }),
    ];

    private static void Read(RegisterEdit register, ReplyWriter reply, Action<List<byte[]>> write)
    {
        if (register.Allows(ValueKind.Hash, reply))
        {
            write(Entries.Read(register));
        }
    }

    /// <summary>Reads one name and its value, or nothing.</summary>
    private static void Read(
        RegisterEdit register, ReplyWriter reply, Action<List<byte[]>> write, ReadOnlySpan<byte> name)
    {
        if (register.Allows(ValueKind.Hash, reply))
        {
            var entries = Entries.Read(register);
            var index = Entries.IndexOf(entries, name, 2);
            write(index < 0 ? [] : entries.GetRange(index, 2));
        }
    }

    private static List<byte[]> EverySecond(List<byte[]> entries, int first) =>
        [.. entries.Where((_, index) => index % 2 == first)];

    private static void Set(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (arguments.Count % 2 != 0)
        {
            reply.Error(Errors.Arity(arguments.Name));
            return;
        }
        if (!register.Allows(ValueKind.Hash, reply))
        {
            return;
        }
        var entries = Entries.Read(register);
        var before = entries.Count;
        var index = new EntryIndex(entries, 2, arguments.Count / 2);
        for (var i = 2; i < arguments.Count; i += 2)
        {
            Put(entries, index, arguments[i], arguments[i + 1].ToArray());
        }
        if (!Entries.TryWrite(register, ValueKind.Hash, entries, reply))
        {
            return;
        }
        if (arguments.Is(0, "HMSET"u8))
        {
            reply.Ok();
        }
        else
        {
            reply.Integer((entries.Count - before) / 2);
        }
    }

    private static void Put(List<byte[]> entries, EntryIndex index, ReadOnlySpan<byte> name, byte[] value)
    {
        if (index.Find(name) is var place and >= 0)
        {
            entries[place + 1] = value;
        }
        else
        {
            index.Add(name.ToArray(), value);
        }
    }

    private static void Put(List<byte[]> entries, ReadOnlySpan<byte> name, byte[] value) =>
        Put(entries, new EntryIndex(entries, 2, lookups: 1), name, value);

    private static void SetIfAbsent(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!register.Allows(ValueKind.Hash, reply))
        {
            return;
        }
        var entries = Entries.Read(register);
        if (Entries.IndexOf(entries, arguments[2], 2) >= 0)
        {
            reply.Integer(0);
            return;
        }
        Put(entries, arguments[2], arguments[3].ToArray());
        if (Entries.TryWrite(register, ValueKind.Hash, entries, reply))
        {
            reply.Integer(1);
        }
    }

    private static void Get(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (register.Allows(ValueKind.Hash, reply))
        {
            var entries = Entries.Read(register);
            WriteValue(entries, new EntryIndex(entries, 2, lookups: 1), arguments[2], reply);
        }
    }

    private static void GetSeveral(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!register.Allows(ValueKind.Hash, reply))
        {
            return;
        }
        var entries = Entries.Read(register);
        var index = new EntryIndex(entries, 2, arguments.Count - 2);
        reply.Array(arguments.Count - 2);
        for (var i = 2; i < arguments.Count; i++)
        {
            WriteValue(entries, index, arguments[i], reply);
        }
    }

    private static void WriteValue(
        List<byte[]> entries, EntryIndex index, ReadOnlySpan<byte> name, ReplyWriter reply)
    {
        if (index.Find(name) is var place and >= 0)
        {
            reply.Bulk(entries[place + 1]);
        }
        else
        {
            reply.Null();
        }
    }

    private static void GetAll(RegisterEdit register, Arguments arguments, ReplyWriter reply) =>
        Read(register, reply, entries =>
        {
            reply.Map(entries.Count / 2);
            foreach (var entry in entries)
            {
                reply.Bulk(entry);
            }
        });

    private static void Delete(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!register.Allows(ValueKind.Hash, reply))
        {
            return;
        }
        var index = new EntryIndex(Entries.Read(register), 2, arguments.Count - 2);
        for (var i = 2; i < arguments.Count; i++)
        {
            index.Remove(arguments[i]);
        }
        if (index.Removed == 0 || Entries.TryWrite(register, ValueKind.Hash, index.Rest(), reply))
        {
            reply.Integer(index.Removed);
        }
    }

    private static void IncrementBy(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[3], out long change))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (!register.Allows(ValueKind.Hash, reply))
        {
            return;
        }
        var entries = Entries.Read(register);
        var index = Entries.IndexOf(entries, arguments[2], 2);
        var value = 0L;
        if (index >= 0 && !Numbers.TryRead(entries[index + 1], out value))
        {
            reply.Error("ERR hash value is not an integer");
            return;
        }
        var sum = unchecked(value + change);
        if (((value ^ sum) & (change ^ sum)) < 0)
        {
            reply.Error(Errors.Overflow);
            return;
        }
        Put(entries, arguments[2], Encoding.ASCII.GetBytes(sum.ToString(CultureInfo.InvariantCulture)));
        if (Entries.TryWrite(register, ValueKind.Hash, entries, reply))
        {
            reply.Integer(sum);
        }
    }

    private static void IncrementByFloat(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[3], out double _))
        {
            reply.Error(Errors.NoFloat);
            return;
        }
        if (!register.Allows(ValueKind.Hash, reply))
        {
            return;
        }
        var entries = Entries.Read(register);
        var index = Entries.IndexOf(entries, arguments[2], 2);
        var value = index < 0 ? "0"u8 : entries[index + 1];
        if (!Numbers.TryRead(value, out double _))
        {
            reply.Error("ERR hash value is not a float");
            return;
        }
        if (DecimalSum.Of(value, arguments[3]) is not { } sum)
        {
            reply.Error(Errors.NotFinite);
            return;
        }
        Put(entries, arguments[2], Encoding.ASCII.GetBytes(sum));
        if (Entries.TryWrite(register, ValueKind.Hash, entries, reply))
        {
            reply.Bulk(sum);
        }
    }
}
