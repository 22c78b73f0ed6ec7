using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;

namespace Synod.Api.Redis.Collections;

/// <summary>Commands on the ends and places of lists.</summary>
internal static class ListCommands
{
    public static CommandSpec[] All =>
    [
        new("lpush", -3, false, Push),
        new("rpush", -3, false, Push),
        new("lpushx", -3, false, Push),
        new("rpushx", -3, false, Push),
        new("lpop", -2, false, Pop),
        new("rpop", -2, false, Pop),
        new("lrange", 4, true, Range),
        new("ltrim", 4, false, Range),
        new("lindex", 3, true, Index),
        new("lset", 4, false, Set),
        new("rpoplpush", 3, false, Move, KeyPlaces.Two),
        new("lmove", 5, false, Move, KeyPlaces.Two),
    ];

    private static bool IsLeft(Arguments arguments) => arguments[0][0] is (byte)'l' or (byte)'L';

    private static bool? IsLeft(Arguments arguments, int index) =>
        arguments.Is(index, "LEFT"u8) ? true : arguments.Is(index, "RIGHT"u8) ? false : null;

    private static void Push(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (ItemList.Open(register, reply) is not { } list)
        {
            return;
        }
        var needsList = arguments[0].Length > "LPUSH"u8.Length;
        if (!needsList || register.Exists)
        {
            list.Push(IsLeft(arguments), arguments);
            register.Save(list);
        }
        reply.Integer(list.Count);
    }

    private static void Pop(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var (count, hasCount) = (1L, arguments.Count == 3);
        if (arguments.Count > 3)
        {
            reply.Error(Errors.Arity(arguments.Name));
        }
        else if (hasCount && (!Numbers.TryRead(arguments[2], out count) || count < 0))
        {
            reply.Error(Errors.NotPositive);
        }
        else if (!register.Exists)
        {
            (hasCount ? reply.NullArray : (Action)reply.Null)();
        }
        else if (ItemList.Open(register, reply) is { } list)
        {
            list.Pop(IsLeft(arguments), hasCount ? count : null, reply);
            register.Save(list, hasChanged: count > 0);
        }
    }

    /// <summary>LRANGE writes a range, and LTRIM keeps it.</summary>
    private static void Range(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out long start) || !Numbers.TryRead(arguments[3], out long end))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (ItemList.Open(register, reply) is not { } list)
        {
            return;
        }
        var (from, count) = RangeCommands.Clip(start, end, list.Count);
        if (arguments.Is(0, "LRANGE"u8))
        {
            list.WriteArray(list.PlacesOf(from, count), reply);
            return;
        }
        if (count < list.Count)
        {
            list.RemoveRange(from + count, list.Count - from - count);
            list.RemoveRange(0, from);
            register.Save(list);
        }
        reply.Ok();
    }

    private static void Index(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var place = -1;
        if (register.Exists && !TryFind(register, arguments, reply, out place))
        {
            return;
        }
        if (place < 0)
        {
            reply.Null();
        }
        else
        {
            reply.Bulk(Collection.Of(register).NameAt(place));
        }
    }

    private static void Set(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var place = -1;
        if (register.Exists && !TryFind(register, arguments, reply, out place))
        {
            return;
        }
        if (place < 0)
        {
            reply.Error(register.Exists ? "ERR index out of range" : "ERR no such key");
            return;
        }
        var list = (ItemList)Collection.Of(register);
        list.Set(place, arguments[3]);
        register.Save(list);
        reply.Ok();
    }

    /// <summary>Resolves the index after the key. The place is negative if it is outside the list.</summary>
    /// <returns>False if the answer is an error.</returns>
    private static bool TryFind(RegisterEdit register, Arguments arguments, ReplyWriter reply, out int place)
    {
        place = -1;
        if (ItemList.Open(register, reply) is not { } list)
        {
            return false;
        }
        if (!Numbers.TryRead(arguments[2], out long index))
        {
            reply.Error(Errors.NoInteger);
            return false;
        }
        index += index < 0 ? list.Count : 0;
        place = index >= 0 && index < list.Count ? (int)index : -1;
        return true;
    }

    private static void Move(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var (fromLeft, toLeft) = arguments.Count == 3 ? (false, true) : (IsLeft(arguments, 3), IsLeft(arguments, 4));
        var (source, target) = (keys.Of(arguments[1]), keys.Of(arguments[2]));
        if (fromLeft is null || toLeft is null)
        {
            reply.Error(Errors.Syntax);
        }
        else if (!source.Exists)
        {
            reply.Null();
        }
        else if (ItemList.Open(source, reply) is { } items && ItemList.Open(target, reply) is { } others)
        {
            var item = items.NameAt(fromLeft.Value ? 0 : items.Count - 1);
            items.Pop(fromLeft.Value, countMax: null, reply);
            others.Insert(toLeft.Value ? 0 : others.Count, item);
            source.Save(items);
            target.Save(others);
        }
    }
}
