using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;

namespace Synod.Api.Redis.Collections;

/// <summary>Commands on ranges of sorted sets.</summary>
internal static class SortedSetRanges
{
    /// <summary>Whether a member is below the place that a limit of a range names.</summary>
    private delegate bool Limit(ReadOnlySpan<byte> member, double score);

    private enum By
    {
        Rank,
        Score,
        Lex,
    }

    public static CommandSpec[] All =>
    [
        Listing("zrange", by: null, isReverse: null),
        Listing("zrevrange", By.Rank, isReverse: true),
        Listing("zrangebyscore", By.Score, isReverse: false),
        Listing("zrevrangebyscore", By.Score, isReverse: true),
        Listing("zrangebylex", By.Lex, isReverse: false),
        Listing("zrevrangebylex", By.Lex, isReverse: true),
        new("zrangestore", -5, false, static (keys, arguments, reply) =>
            List(keys.Of(arguments[2]), keys.Of(arguments[1]), arguments, null, null, reply), KeyPlaces.Two),
        Counting("zcount", By.Score, removes: false),
        Counting("zlexcount", By.Lex, removes: false),
        Counting("zremrangebyrank", By.Rank, removes: true),
        Counting("zremrangebyscore", By.Score, removes: true),
        Counting("zremrangebylex", By.Lex, removes: true),
    ];

    /// <summary>Where the name leaves the kind or direction open, an option can set it.</summary>
    private static CommandSpec Listing(string name, By? by, bool? isReverse) =>
        new(name, -4, true, (register, arguments, reply) => List(register, null, arguments, by, isReverse, reply));

    private static CommandSpec Counting(string name, By by, bool removes) =>
        new(name, 4, !removes, (register, arguments, reply) =>
        {
            if (Find(register, by, isReverse: false, arguments[2], arguments[3], reply) is var (set, start, count))
            {
                if (removes && count > 0)
                {
                    set.RemoveRange(start, count);
                    register.Save(set);
                }
                reply.Integer(count);
            }
        });

    /// <summary>Writes a range, or stores it if there is a target.</summary>
    private static void List(
        RegisterEdit source, RegisterEdit? target, Arguments arguments, By? by, bool? isReverse, ReplyWriter reply)
    {
        var (first, withScores, skipped, countMax, error) = (target is null ? 2 : 3, false, 0L, -1L, default(string));
        for (var i = first + 2; i < arguments.Count && error is null; i++)
        {
            switch (arguments.TextOf(i).ToUpperInvariant())
            {
                case "WITHSCORES" when target is null:
                    withScores = true;
                    break;
                case "REV" when isReverse is null:
                    isReverse = true;
                    break;
                case ("BYSCORE" or "BYLEX") and var word when by is null:
                    by = word == "BYLEX" ? By.Lex : By.Score;
                    break;
                case "LIMIT" when i + 2 < arguments.Count:
                    error = Numbers.TryRead(arguments[++i], out skipped)
                        && Numbers.TryRead(arguments[++i], out countMax)
                        ? null : Errors.NoInteger;
                    break;
                default:
                    error = Errors.Syntax;
                    break;
            }
        }
        by ??= By.Rank;
        error ??= by == By.Rank && countMax != -1
            ? "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"
            : by == By.Lex && withScores
            ? "ERR syntax error, WITHSCORES not supported in combination with BYLEX" : null;
        if (error is not null)
        {
            reply.Error(error);
            return;
        }
        if (Find(source, by.Value, isReverse == true, arguments[first], arguments[first + 1], reply)
            is not var (set, start, all))
        {
            return;
        }
        var offset = by == By.Rank ? 0 : skipped < 0 ? all : (int)Math.Min(skipped, all);
        var count = countMax < 0 ? all - offset : (int)Math.Min(countMax, all - offset);
        var places = set.PlacesOf(
            start + (isReverse == true ? all - offset - count : offset), count, isReverse == true);
        if (target is null)
        {
            set.WriteArray(places, reply, withScores, inPairs: reply.Protocol == 3);
            return;
        }
        var result = new SortedSet(default, target.Work);
        Array.ForEach(places, place => result.Put(set.NameAt(place), set.ScoreAt(place)));
        CollectionCommands.Store(target, result, reply);
    }

    /// <summary>Returns the places of a range in ascending order; null if the answer is an error.</summary>
    private static (SortedSet Set, int Start, int Count)? Find(
        RegisterEdit register, By by, bool isReverse, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, ReplyWriter reply)
    {
        var (first, last) = (0L, 0L);
        var min = LimitOf(by, isReverse ? to : from, isMax: false);
        var max = LimitOf(by, isReverse ? from : to, isMax: true);
        if (by == By.Rank ? !Numbers.TryRead(from, out first) || !Numbers.TryRead(to, out last)
            : min is null || max is null)
        {
            reply.Error(by == By.Rank ? Errors.NoInteger
                : by == By.Score ? "ERR min or max is not a float" : "ERR min or max not valid string range item");
            return null;
        }
        if (SortedSet.Open(register, reply) is not { } set)
        {
            return null;
        }
        if (by == By.Rank)
        {
            var (rank, count) = RangeCommands.Clip(first, last, set.Count);
            return (set, isReverse ? set.Count - rank - count : rank, count);
        }
        var start = set.CountWhile(min!.Invoke);
        return (set, start, Math.Max(0, set.CountWhile(max!.Invoke) - start));
    }

    /// <summary>Reads a limit such as <c>5</c>, <c>(5</c>, <c>[a</c> or <c>+</c>; null if it is wrong.</summary>
    private static Limit? LimitOf(By by, ReadOnlySpan<byte> text, bool isMax)
    {
        var isOpen = text.StartsWith("("u8);
        var isEqualBelow = isMax != isOpen;
        if (by == By.Score)
        {
            return ScoreRange.TryRead(text, text, out var range)
                ? (_, score) => score < range.Min || (isEqualBelow && score == range.Min) : null;
        }
        if (by == By.Lex && text is [(byte)'(' or (byte)'[', .. var rest])
        {
            var limit = rest.ToArray();
            return (member, _) => member.SequenceCompareTo(limit) < (isEqualBelow ? 1 : 0);
        }
        return text is [(byte)'-'] ? static (_, _) => false : text is [(byte)'+'] ? static (_, _) => true : null;
    }
}
