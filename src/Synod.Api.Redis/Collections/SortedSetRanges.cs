using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;

namespace Synod.Api.Redis.Collections;

/// <summary>Commands on ranges of sorted sets.</summary>
internal static class SortedSetRanges
{
    private const string NoRangesByLex = "ERR Synod does not support ranges by BYLEX";

    public static readonly KeyCommand[] All =
    [
        new("zrange", -4, true, (register, arguments, reply) => Range(register, arguments, reply, default)),
        new("zrevrange", -4, true, (register, arguments, reply) =>
            Range(register, arguments, reply, new Options { IsReverse = true })),
        new("zrangebyscore", -4, true, (register, arguments, reply) =>
            Range(register, arguments, reply, new Options { IsByScore = true })),
        new("zrevrangebyscore", -4, true, (register, arguments, reply) =>
            Range(register, arguments, reply, new Options { IsByScore = true, IsReverse = true })),
        new("zcount", 4, true, Count),
        new("zremrangebyrank", 4, false, RemoveByRank),
        new("zremrangebyscore", 4, false, RemoveByScore),
        new("zscan", -3, true, Scan),
    ];

    /// <summary>Writes members.</summary>
    /// <param name="members">The members.</param>
    /// <param name="withScores">Whether each is followed by its score.</param>
    /// <param name="inPairs">Whether version 3 of the protocol shows a member and its score as an array.</param>
    /// <param name="reply">Where the answer goes.</param>
    public static void Write(
        IReadOnlyCollection<(byte[] Member, double Score)> members, bool withScores, bool inPairs, ReplyWriter reply)
    {
        var isNested = withScores && inPairs && reply.Protocol == 3;
        reply.Array(withScores && !isNested ? 2 * members.Count : members.Count);
        foreach (var (member, score) in members)
        {
            if (isNested)
            {
                reply.Array(2);
            }
            reply.Bulk(member);
            if (withScores)
            {
                reply.Double(score);
            }
        }
    }

    private static void Range(RegisterEdit register, Arguments arguments, ReplyWriter reply, Options options)
    {
        if (options.TryRead(arguments) is { } error)
        {
            if (error == NoRangesByLex)
            {
                register.Refuse(error, reply);
            }
            else
            {
                reply.Error(error);
            }
            return;
        }
        // A reversed range by score begins with the larger limit.
        var (first, second) = options is { IsByScore: true, IsReverse: true } ? (3, 2) : (2, 3);
        var range = default(ScoreRange);
        var (start, end) = (0L, 0L);
        if (options.IsByScore && !ScoreRange.TryRead(arguments[first], arguments[second], out range))
        {
            reply.Error(Errors.NoFloatRange);
            return;
        }
        if (!options.IsByScore
            && (!Numbers.TryRead(arguments[2], out start) || !Numbers.TryRead(arguments[3], out end)))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (!register.Allows(ValueKind.SortedSet, reply))
        {
            return;
        }
        var members = new SortedSet(register).Members.ToList();
        if (options.IsReverse)
        {
            members.Reverse();
        }
        if (options.IsByScore)
        {
            members.RemoveAll(member => !range.Contains(member.Score));
        }
        else
        {
            var (from, count) = RangeCommands.Clip(start, end, members.Count);
            members = members.GetRange(from, count);
        }
        Write(options.Limit(members), options.WithScores, inPairs: true, reply);
    }

    private static void Count(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!ScoreRange.TryRead(arguments[2], arguments[3], out var range))
        {
            reply.Error(Errors.NoFloatRange);
            return;
        }
        if (register.Allows(ValueKind.SortedSet, reply))
        {
            reply.Integer(new SortedSet(register).Members.Count(member => range.Contains(member.Score)));
        }
    }

    private static void RemoveByRank(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!Numbers.TryRead(arguments[2], out long start) || !Numbers.TryRead(arguments[3], out long end))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (register.Allows(ValueKind.SortedSet, reply))
        {
            var set = new SortedSet(register);
            var (from, count) = RangeCommands.Clip(start, end, set.Count);
            Remove(register, set, from, count, reply);
        }
    }

    private static void RemoveByScore(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!ScoreRange.TryRead(arguments[2], arguments[3], out var range))
        {
            reply.Error(Errors.NoFloatRange);
            return;
        }
        if (register.Allows(ValueKind.SortedSet, reply))
        {
            var set = new SortedSet(register);
            var from = set.Members.TakeWhile(member => !range.Contains(member.Score)).Count();
            Remove(register, set, from, set.Members.Count(member => range.Contains(member.Score)), reply);
        }
    }

    private static void Remove(RegisterEdit register, SortedSet set, int from, int count, ReplyWriter reply)
    {
        if (count > 0)
        {
            set.RemoveRange(from, count);
            if (!set.TryWrite(register, reply))
            {
                return;
            }
        }
        reply.Integer(count);
    }

    private static void Scan(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (register.Allows(ValueKind.SortedSet, reply))
        {
            Entries.Scan(
                [.. new SortedSet(register).Members.SelectMany(member => new[]
                {
                    member.Member, System.Text.Encoding.ASCII.GetBytes(Numbers.TextOf(member.Score)),
                })],
                2, arguments, reply);
        }
    }

    private struct Options
    {
        private long _offset;
        private long _count;
        private bool _isLimited;

        public bool IsByScore { get; set; }

        public bool IsReverse { get; set; }

        public bool WithScores { get; private set; }

        public string? TryRead(Arguments arguments)
        {
            var isRange = arguments.Is(0, "ZRANGE"u8);
            for (var i = 4; i < arguments.Count; i++)
            {
                if (arguments.Is(i, "WITHSCORES"u8))
                {
                    WithScores = true;
                }
                else if (isRange && arguments.Is(i, "REV"u8))
                {
                    IsReverse = true;
                }
                else if (isRange && arguments.Is(i, "BYSCORE"u8))
                {
                    IsByScore = true;
                }
                else if (isRange && arguments.Is(i, "BYLEX"u8))
                {
                    return NoRangesByLex;
                }
                else if (!arguments.Is(i, "LIMIT"u8) || i + 2 >= arguments.Count)
                {
                    return Errors.Syntax;
                }
                else if (!Numbers.TryRead(arguments[++i], out _offset) || !Numbers.TryRead(arguments[++i], out _count))
                {
                    return Errors.NoInteger;
                }
                else
                {
                    _isLimited = true;
                }
            }
            return _isLimited && !IsByScore
                ? "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"
                : null;
        }

        /// <summary>Applies LIMIT. A negative count selects all members after the offset.</summary>
        public readonly List<(byte[] Member, double Score)> Limit(List<(byte[] Member, double Score)> members)
        {
            if (!_isLimited)
            {
                return members;
            }
            if (_offset < 0 || _offset >= members.Count)
            {
                return [];
            }
            var rest = members.Count - (int)_offset;
            return members.GetRange((int)_offset, _count < 0 ? rest : (int)Math.Min(_count, rest));
        }
    }
}
