using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>Commands that read, write, delete, rename or copy several whole values.</summary>
internal static class KeyspaceCommands
{
    public static CommandSpec[] All =>
    [
        Deleting("del"),
        Deleting("unlink"),
        new("exists", -2, true, Count, KeyPlaces.All) { ForEachKey = "exists"u8.ToArray() },
        new("touch", -2, true, Count, KeyPlaces.All) { ForEachKey = "touch"u8.ToArray() },
        new("mget", -2, true, Get, KeyPlaces.All) { ForEachKey = StringCommands.GetIfString },
        new("mset", -3, false, Set, KeyPlaces.All with { Step = 2 }) { ForEachKey = "set"u8.ToArray() },
        new("msetnx", -3, false, Set, KeyPlaces.All with { Step = 2 }),
        new("rename", 3, false, Rename, KeyPlaces.Two) { ReadsTimeToLiveFrom = 0 },
        new("renamenx", 3, false, Rename, KeyPlaces.Two) { ReadsTimeToLiveFrom = 0 },
        new("copy", -3, false, Copy, KeyPlaces.Two) { ReadsTimeToLiveFrom = 0 },
        new("type", 2, true, static (register, _, reply) => reply.Simple(NameOf(register.Kind))),
    ];

    /// <summary>The name of a type, as TYPE answers it.</summary>
    public static ReadOnlySpan<byte> NameOf(ValueKind kind) => kind switch
    {
        ValueKind.None => "none"u8,
        ValueKind.String => "string"u8,
        ValueKind.Hash => "hash"u8,
        ValueKind.List => "list"u8,
        ValueKind.Set => "set"u8,
        ValueKind.SortedSet => "zset"u8,
        _ => "lock"u8,
    };

    private static CommandSpec Deleting(string name) => new(name, -2, false, Delete, KeyPlaces.All)
    {
        ForEachKey = Encoding.ASCII.GetBytes(name),
        Release = Release.Deletion,
        TakesNoSpace = true,
    };

    private static void Delete(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var count = 0;
        for (var i = 1; i < arguments.Count; i++)
        {
            if (keys.Of(arguments[i]) is { Exists: true } register)
            {
                register.Delete();
                count++;
            }
        }
        reply.Integer(count);
    }

    private static void Count(RegisterEdit keys, Arguments arguments, ReplyWriter reply) =>
        reply.Integer(CountExisting(keys, arguments, step: 1));

    private static int CountExisting(RegisterEdit keys, Arguments arguments, int step)
    {
        var count = 0;
        for (var i = 1; i < arguments.Count; i += step)
        {
            count += keys.Of(arguments[i]).Exists ? 1 : 0;
        }
        return count;
    }

    private static void Get(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        reply.Array(arguments.Count - 1);
        for (var i = 1; i < arguments.Count; i++)
        {
            StringCommands.ReadIfString(keys.Of(arguments[i]), arguments, reply);
        }
    }

    private static void Set(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var onlyIfAbsent = arguments.Is(0, "MSETNX"u8);
        if (arguments.Count % 2 == 0)
        {
            reply.Error(Errors.Arity(arguments.Name));
            return;
        }
        if (onlyIfAbsent && CountExisting(keys, arguments, step: 2) > 0)
        {
            reply.Integer(0);
            return;
        }
        for (var i = 1; i < arguments.Count; i += 2)
        {
            var register = keys.Of(arguments[i]);
            if (StringCommands.IsLock(register, reply))
            {
                return; // The refusal discards the earlier writes.
            }
            StringCommands.Replace(register, arguments[i + 1], default);
        }
        WriteSuccess(isNumber: onlyIfAbsent, reply);
    }

    private static void Rename(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var (source, target, onlyIfAbsent) =
            (keys.Of(arguments[1]), keys.Of(arguments[2]), arguments.Is(0, "RENAMENX"u8));
        if (!source.Exists)
        {
            reply.Error("ERR no such key");
        }
        else if (onlyIfAbsent && target.Exists)
        {
            reply.Integer(0);
        }
        else if (source == target)
        {
            reply.Ok();
        }
        else if (TryCopy(source, target, reply))
        {
            source.Delete();
            WriteSuccess(isNumber: onlyIfAbsent, reply);
        }
    }

    private static void Copy(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var (source, target) = (keys.Of(arguments[1]), keys.Of(arguments[2]));
        for (var i = 3; i < arguments.Count; i++)
        {
            if (arguments.Is(i, "DB"u8) && i + 1 < arguments.Count)
            {
                if (!Numbers.TryRead(arguments[i + 1], out long _))
                {
                    reply.Error(Errors.NoInteger);
                    return;
                }
                keys.Refuse("ERR COPY of Synod has no option DB", reply);
                return;
            }
            if (!arguments.Is(i, "REPLACE"u8))
            {
                reply.Error(Errors.Syntax);
                return;
            }
        }
        if (source == target)
        {
            reply.Error("ERR source and destination objects are the same");
        }
        else if (!source.Exists || (target.Exists && arguments.Count == 3))
        {
            reply.Integer(0);
        }
        else if (TryCopy(source, target, reply))
        {
            reply.Integer(1);
        }
    }

    /// <summary>A lock stays where it is, because its token is ordered only among the tokens of its own key.</summary>
    private static bool TryCopy(RegisterEdit source, RegisterEdit target, ReplyWriter reply)
    {
        if (StringCommands.IsLock(source, reply) || StringCommands.IsLock(target, reply))
        {
            return false;
        }
        target.Write(source.Kind, source.Value);
        target.Persist();
        if (source.TimeToLive is { } remaining)
        {
            target.Expire((long)Math.Max(1, Math.Ceiling(remaining.TotalMilliseconds)));
        }
        return true;
    }

    private static void WriteSuccess(bool isNumber, ReplyWriter reply) =>
        reply.Raw(isNumber ? ":1\r\n"u8 : "+OK\r\n"u8);
}
