using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>Commands that search a list for an element.</summary>
internal static class ListSearches
{
    private const string ZeroRank =
        "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start "
        + "from the end of the list";

    public static CommandSpec[] All =>
    [
        new("lpos", -3, true, Find),
        new("linsert", 5, false, Insert),
        new("lrem", 4, false, Remove),
    ];

    /// <summary>A count or length of 0 means all.</summary>
    private static long LimitOf(long count) => count is > 0 and < int.MaxValue ? count : int.MaxValue;

    /// <summary>LPOS key element [RANK rank] [COUNT count] [MAXLEN length].</summary>
    private static void Find(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var (rank, count, length) = (1L, default(long?), 0L);
        for (var i = 3; i < arguments.Count; i += 2)
        {
            var (option, value) = (arguments.TextOf(i).ToUpperInvariant(), 0L);
            var error = i + 1 == arguments.Count || option is not ("RANK" or "COUNT" or "MAXLEN") ? Errors.Syntax
                : !Numbers.TryRead(arguments[i + 1], out value) && option == "RANK" ? Errors.NoInteger
                : option == "RANK" ? value == 0 ? ZeroRank : value == long.MinValue ? Errors.OutOfRange : null
                : !Numbers.TryRead(arguments[i + 1], out value) || value < 0 ? $"ERR {option} can't be negative" : null;
            if (error is not null)
            {
                reply.Error(error);
                return;
            }
            (rank, count, length) =
                (option == "RANK" ? value : rank, option == "COUNT" ? value : count,
                    option == "MAXLEN" ? value : length);
        }
        if (ItemList.Open(register, reply) is not { } list)
        {
            return;
        }
        var skipped = (int)LimitOf(Math.Abs(rank)) - 1;
        var places = list.Find(arguments[2], rank > 0, skipped + LimitOf(count ?? 1), LimitOf(length));
        places.RemoveRange(0, Math.Min(skipped, places.Count));
        register.Work.Spend(WorkBudget.ElementSteps * (long)places.Count);
        if (count is not null)
        {
            reply.Array(places.Count);
        }
        else if (places.Count == 0)
        {
            reply.Null();
        }
        places.ForEach(place => reply.Integer(place));
    }

    /// <summary>LINSERT key BEFORE|AFTER pivot element.</summary>
    private static void Insert(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var isAfter = arguments.Is(2, "AFTER"u8);
        if (!isAfter && !arguments.Is(2, "BEFORE"u8))
        {
            reply.Error(Errors.Syntax);
            return;
        }
        if (ItemList.Open(register, reply) is not { } list)
        {
            return;
        }
        if (list.Find(arguments[3], fromLeft: true, foundMax: 1) is not [var place])
        {
            reply.Integer(register.Exists ? -1 : 0);
            return;
        }
        list.Insert(place + (isAfter ? 1 : 0), arguments[4]);
        register.Save(list);
        reply.Integer(list.Count);
    }

    /// <summary>LREM key count element. A negative count removes from the end.</summary>
    private static void Remove(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out long count))
        {
            reply.Error(Errors.NoInteger);
        }
        else if (ItemList.Open(register, reply) is { } list)
        {
            var places = list.Find(arguments[3], count >= 0, LimitOf(count < 0 ? unchecked(-count) : count));
            list.RemoveAt(places);
            register.Save(list, hasChanged: places.Count > 0);
            reply.Integer(places.Count);
        }
    }
}
