using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>
/// Commands on members of sorted sets. <see cref="SortedSetRanges"/> contains the commands on ranges.
/// </summary>
internal static class SortedSetCommands
{
    public static CommandSpec[] All =>
    [
        new("zadd", -4, false, Add),
        new("zincrby", 4, false, IncrementBy),
        new("zscore", 3, true, Score),
        new("zmscore", -3, true, Score),
        new("zrank", 3, true, Rank),
        new("zrevrank", 3, true, Rank),
        new("zpopmin", -2, false, Pop),
        new("zpopmax", -2, false, Pop),
    ];

    private static void Add(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!AddOptions.TryRead(arguments, out var options, out var error))
        {
            reply.Error(error);
            return;
        }
        if (SortedSet.Open(register, reply) is not { } set)
        {
            return;
        }
        var (added, changed) = (0, 0);
        double? result = null;
        for (var i = options.First; i < arguments.Count; i += 2)
        {
            _ = Numbers.TryRead(arguments[i], out double score);
            var old = set.ScoreOf(arguments[i + 1]);
            if (options.Increments && old is not null)
            {
                score += old.Value;
                if (double.IsNaN(score))
                {
                    reply.Error("ERR resulting score is not a number (NaN)");
                    return;
                }
            }
            if (!options.Allows(old, score))
            {
                continue;
            }
            result = score;
            added += old is null ? 1 : 0;
            if (old != score)
            {
                changed++;
                set.Put(arguments[i + 1], score);
            }
        }
        register.Save(set, hasChanged: changed > 0);
        if (!options.Increments)
        {
            reply.Integer(options.CountsChanged ? changed : added);
        }
        else if (result is { } score)
        {
            reply.Double(score);
        }
        else
        {
            reply.Null();
        }
    }

    private static void IncrementBy(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out double change))
        {
            reply.Error(Errors.NoFloat);
            return;
        }
        if (SortedSet.Open(register, reply) is not { } set)
        {
            return;
        }
        var score = (set.ScoreOf(arguments[3]) ?? 0) + change;
        if (double.IsNaN(score))
        {
            reply.Error("ERR resulting score is not a number (NaN)");
            return;
        }
        set.Put(arguments[3], score);
        register.Save(set);
        reply.Double(score);
    }

    private static void Score(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (SortedSet.Open(register, reply) is not { } set)
        {
            return;
        }
        if (arguments.Is(0, "ZMSCORE"u8))
        {
            reply.Array(arguments.Count - 2);
        }
        for (var i = 2; i < arguments.Count; i++)
        {
            if (set.ScoreOf(arguments[i]) is { } score)
            {
                reply.Double(score);
            }
            else
            {
                reply.Null();
            }
        }
    }

    private static void Rank(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (SortedSet.Open(register, reply) is not { } set)
        {
            return;
        }
        var index = set.PlaceOf(arguments[2]);
        if (index < 0)
        {
            reply.Null();
            return;
        }
        reply.Integer(arguments.Is(0, "ZRANK"u8) ? index : set.Count - 1 - index);
    }

    private static void Pop(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var count = 1L;
        if (arguments.Count > 3)
        {
            reply.Error(Errors.Syntax);
            return;
        }
        if (arguments.Count == 3 && (!Numbers.TryRead(arguments[2], out count) || count < 0))
        {
            reply.Error(Errors.NotPositive);
            return;
        }
        if (SortedSet.Open(register, reply) is { } set)
        {
            var hasChanged = count > 0 && set.Count > 0;
            set.Pop(arguments.Is(0, "ZPOPMIN"u8), count, inPairs: arguments.Count == 3 && reply.Protocol == 3, reply);
            register.Save(set, hasChanged);
        }
    }
}
