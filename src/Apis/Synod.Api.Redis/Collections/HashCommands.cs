using System.Globalization;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>Commands on hashes.</summary>
internal static class HashCommands
{
    public static CommandSpec[] All =>
    [
        new("hset", -4, false, Set),
        new("hmset", -4, false, Set),
        new("hsetnx", 4, false, SetIfAbsent),
        new("hincrby", 4, false, IncrementBy),
        new("hincrbyfloat", 4, false, IncrementByFloat),
        Reading("hget", 3, WriteValues),
        Reading("hmget", -3, static (hash, arguments, reply) =>
        {
            reply.Array(arguments.Count - 2);
            WriteValues(hash, arguments, reply);
        }),
        Reading("hgetall", 2, static (hash, _, reply) =>
        {
            reply.Map(hash.Count);
            hash.WriteElements(Enumerable.Range(0, hash.Count), reply, withValues: true);
        }),
        Reading("hkeys", 2, static (hash, _, reply) => hash.WriteArray(hash.PlacesOf(0, hash.Count), reply)),
        Reading("hvals", 2, static (hash, _, reply) =>
        {
            reply.Array(hash.Count);
            Array.ForEach(hash.PlacesOf(0, hash.Count), place => hash.WriteValue(place, reply));
        }),
        Reading("hexists", 3, static (hash, arguments, reply) => reply.Integer(hash.Contains(arguments[2]))),
        Reading("hstrlen", 3, static (hash, arguments, reply) =>
            reply.Integer(hash.TryGetValue(arguments[2], out var value) ? value.Length : 0)),
    ];

    private static CommandSpec Reading(string name, int arity, Action<FieldMap, Arguments, ReplyWriter> write) =>
        new(name, arity, true, (register, arguments, reply) =>
        {
            if (FieldMap.OpenHash(register, reply) is { } hash)
            {
                write(hash, arguments, reply);
            }
        });

    private static void WriteValues(FieldMap hash, Arguments arguments, ReplyWriter reply)
    {
        for (var i = 2; i < arguments.Count; i++)
        {
            if (hash.TryGetValue(arguments[i], out var value))
            {
                reply.Bulk(value);
            }
            else
            {
                reply.Null();
            }
        }
    }

    private static void Set(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (arguments.Count % 2 != 0)
        {
            reply.Error(Errors.Arity(arguments.Name));
            return;
        }
        if (FieldMap.OpenHash(register, reply) is not { } hash)
        {
            return;
        }
        var added = 0;
        for (var i = 2; i < arguments.Count; i += 2)
        {
            added += hash.Put(arguments[i], arguments[i + 1]) ? 1 : 0;
        }
        register.Save(hash);
        if (arguments.Is(0, "HMSET"u8))
        {
            reply.Ok();
        }
        else
        {
            reply.Integer(added);
        }
    }

    private static void SetIfAbsent(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (FieldMap.OpenHash(register, reply) is { } hash)
        {
            var isAdded = !hash.Contains(arguments[2]) && hash.Put(arguments[2], arguments[3]);
            register.Save(hash, isAdded);
            reply.Integer(isAdded);
        }
    }

    private static void IncrementBy(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[3], out long change))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (FieldMap.OpenHash(register, reply) is not { } hash)
        {
            return;
        }
        if (!Numbers.TryRead(hash.TryGetValue(arguments[2], out var text) ? text : "0"u8, out long value))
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
        hash.Put(arguments[2], Encoding.ASCII.GetBytes(sum.ToString(CultureInfo.InvariantCulture)));
        register.Save(hash);
        reply.Integer(sum);
    }

    private static void IncrementByFloat(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[3], out double change) || double.IsInfinity(change))
        {
            reply.Error(double.IsInfinity(change) ? "ERR value is NaN or Infinity" : Errors.NoFloat);
            return;
        }
        if (FieldMap.OpenHash(register, reply) is not { } hash)
        {
            return;
        }
        var value = hash.TryGetValue(arguments[2], out var text) ? text : "0"u8;
        register.Work.Spend(DecimalSum.Steps + value.Length);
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
        hash.Put(arguments[2], Encoding.ASCII.GetBytes(sum));
        register.Save(hash);
        reply.Bulk(sum);
    }
}
