using System.Globalization;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;
using Synod.Contracts;

namespace Synod.Api.Redis.Collections;

/// <summary>The commands that do the same for several types of collections.</summary>
internal static class CollectionCommands
{
    /// <summary>The most elements that a negative count of SRANDMEMBER and similar commands can ask for.</summary>
    public const int RepeatedMax = 256 * 1024;

    public static CommandSpec[] All =>
    [
        Row("hlen", 2, true, ValueKind.Hash, Count),
        Row("llen", 2, true, ValueKind.List, Count),
        Row("scard", 2, true, ValueKind.Set, Count),
        Row("zcard", 2, true, ValueKind.SortedSet, Count),
        Row("hdel", -3, false, ValueKind.Hash, Remove),
        Row("srem", -3, false, ValueKind.Set, Remove),
        Row("zrem", -3, false, ValueKind.SortedSet, Remove),
        Row("hscan", -3, true, ValueKind.Hash, Scan),
        Row("sscan", -3, true, ValueKind.Set, Scan),
        Row("zscan", -3, true, ValueKind.SortedSet, Scan),
        Row("hrandfield", -2, true, ValueKind.Hash, Draw),
        Row("srandmember", -2, true, ValueKind.Set, Draw),
        Row("zrandmember", -2, true, ValueKind.SortedSet, Draw),
        new("lmpop", -4, false, PopFirst, KeyPlaces.Counted(1)),
        new("zmpop", -4, false, PopFirst, KeyPlaces.Counted(1)),
    ];

    /// <summary>Replaces a value of any type with a collection, and answers its size.</summary>
    public static void Store(RegisterEdit target, Collection result, ReplyWriter reply)
    {
        if (StringCommands.IsLock(target, reply))
        {
            return;
        }
        if (result.Count > 0 || target.Exists)
        {
            target.Save(result);
            target.Persist();
        }
        reply.Integer(result.Count);
    }

    /// <summary>Selects random places. With a negative count, a place can repeat.</summary>
    public static int[] DrawPlaces(RegisterEdit register, int size, long count)
    {
        var places = new int[size == 0 ? 0 : count < 0 ? -count : Math.Min(count, size)];
        register.Work.Spend(3L * WorkBudget.LookupSteps * places.Length);

        // These are the first steps of a Fisher-Yates shuffle, which stores only the places that have moved.
        var moved = new Dictionary<int, int>();
        for (var i = 0; i < places.Length; i++)
        {
            var first = count < 0 ? 0 : i;
            var other = first + (int)(SplitMix64.Mix(register.NextSeed()) % (ulong)(size - first));
            places[i] = moved.GetValueOrDefault(other, other);
            if (count > 0)
            {
                moved[other] = moved.GetValueOrDefault(i, i);
            }
        }
        return places;
    }

    private static CommandSpec Row(
        string name, int arity, bool isRead, ValueKind kind,
        Action<ValueKind, RegisterEdit, Arguments, ReplyWriter> function) =>
        new(name, arity, isRead, (register, arguments, reply) => function(kind, register, arguments, reply));

    private static void Count(ValueKind kind, RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (Collection.Open(register, kind, reply) is { } collection)
        {
            reply.Integer(collection.Count);
        }
    }

    private static void Remove(ValueKind kind, RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (Collection.Open(register, kind, reply) is not { } collection)
        {
            return;
        }
        var removed = 0;
        for (var i = 2; i < arguments.Count; i++)
        {
            removed += collection.Remove(arguments[i]) ? 1 : 0;
        }
        register.Save(collection, hasChanged: removed > 0);
        reply.Integer(removed);
    }

    /// <summary>Answers with all matching elements, and the cursor 0, which ends the scan.</summary>
    private static void Scan(ValueKind kind, RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!long.TryParse(arguments[2], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)
            && !ulong.TryParse(arguments[2], NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            reply.Error("ERR invalid cursor");
            return;
        }
        if (Collection.Open(register, kind, reply) is not { } collection)
        {
            return;
        }
        var pattern = "*"u8;
        for (var i = 3; i < arguments.Count && register.Exists; i += 2)
        {
            var error = i + 1 == arguments.Count ? Errors.Syntax
                : arguments.Is(i, "MATCH"u8) ? null
                : !arguments.Is(i, "COUNT"u8) ? Errors.Syntax
                : !Numbers.TryRead(arguments[i + 1], out long count) ? Errors.NoInteger
                : count < 1 ? Errors.Syntax : null;
            if (error is not null)
            {
                reply.Error(error);
                return;
            }
            pattern = arguments.Is(i, "MATCH"u8) ? arguments[i + 1] : pattern;
        }
        var places = new List<int>();
        for (var place = 0; place < collection.Count; place++)
        {
            if (GlobPattern.Matches(pattern, collection.NameAt(place), register.Work))
            {
                places.Add(place);
            }
        }
        reply.Array(2);
        reply.Bulk("0"u8);
        (var protocol, reply.Protocol) = (reply.Protocol, 2); // A scan shows scores as texts in both versions.
        try
        {
            collection.WriteArray(places, reply, withValues: kind != ValueKind.Set);
        }
        finally
        {
            reply.Protocol = protocol;
        }
    }

    /// <summary>SRANDMEMBER key [count]; HRANDFIELD and ZRANDMEMBER also take WITHVALUES and WITHSCORES.</summary>
    private static void Draw(ValueKind kind, RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var count = 1L;
        var withValues =
            arguments.Count == 4 && arguments.Is(3, kind == ValueKind.Hash ? "WITHVALUES"u8 : "WITHSCORES"u8);
        var error = kind == ValueKind.Set && arguments.Count > 3 ? Errors.Syntax
            : arguments.Count > 2 && !Numbers.TryRead(arguments[2], out count) ? Errors.NoInteger
            : count == long.MinValue ? Errors.OutOfRange
            : arguments.Count > 3 && !withValues ? Errors.Syntax
            : withValues && Math.Abs(count) > long.MaxValue / 2 ? "ERR value is out of range" : null;
        if (error is not null)
        {
            reply.Error(error);
        }
        else if (Collection.Open(register, kind, reply) is not { } collection)
        {
            return;
        }
        else if (count < -RepeatedMax && register.Exists)
        {
            register.Refuse(KnownErrors.ManyRepeated, reply);
        }
        else if (arguments.Count > 2)
        {
            collection.WriteArray(
                DrawPlaces(register, collection.Count, count), reply, withValues, reply.Protocol == 3);
        }
        else if (register.Exists)
        {
            collection.WriteElements(DrawPlaces(register, collection.Count, count), reply);
        }
        else
        {
            reply.Null();
        }
    }

    /// <summary>LMPOP and ZMPOP: number of keys, keys, side, [COUNT count].</summary>
    private static void PopFirst(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var (count, isList) = (1L, arguments.Is(0, "LMPOP"u8));
        var isNumber = Numbers.TryRead(arguments[1], out long named) && named > 0;
        var side = 2 + (int)Math.Clamp(named, 0, arguments.Count);
        var isFirst = side < arguments.Count && arguments.Is(side, isList ? "LEFT"u8 : "MIN"u8);
        var error = !isNumber ? "ERR numkeys should be greater than 0"
            : side >= arguments.Count || !(isFirst || arguments.Is(side, isList ? "RIGHT"u8 : "MAX"u8)) ? Errors.Syntax
            : side + 1 == arguments.Count ? null
            : side + 2 == arguments.Count || !arguments.Is(side + 1, "COUNT"u8) ? Errors.Syntax
            : !Numbers.TryRead(arguments[side + 2], out count) || count < 1 ? "ERR count should be greater than 0"
            : side + 3 < arguments.Count ? Errors.Syntax : null;
        if (error is not null)
        {
            reply.Error(error);
            return;
        }
        for (var i = 2; i < side; i++)
        {
            if (keys.Of(arguments[i]) is not { Exists: true } register)
            {
                continue;
            }
            if (Collection.Open(register, isList ? ValueKind.List : ValueKind.SortedSet, reply) is { } collection)
            {
                reply.Array(2);
                reply.Bulk(arguments[i]);
                (collection as ItemList)?.Pop(isFirst, count, reply);
                (collection as SortedSet)?.Pop(isFirst, count, inPairs: true, reply);
                register.Save(collection);
            }
            return;
        }
        reply.NullArray();
    }
}
