using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

internal enum SetOperation
{
    Intersection,
    Union,
    Difference,
}

/// <summary>Commands on several sets.</summary>
internal static class SetCombinations
{
    /// <summary>An answer has at least so many bytes more for a member than a register.</summary>
    private const long AnswerBytesPerMember = 5;

    public static CommandSpec[] All =>
    [
        new("smove", 4, false, Move, KeyPlaces.Two),
        new("sintercard", -3, true, CountCommon, KeyPlaces.Counted(1)) { MayRunLong = true },
        .. Rows("sinter", SetOperation.Intersection),
        .. Rows("sunion", SetOperation.Union),
        .. Rows("sdiff", SetOperation.Difference),
    ];

    private static CommandSpec[] Rows(string name, SetOperation operation) =>
    [
        new(name, -2, true, (keys, arguments, reply) =>
            SetCommands.WriteSet(Combine(operation, keys, arguments, 1, arguments.Count, reply), reply), KeyPlaces.All)
        {
            MayRunLong = true,
        },
        new(name + "store", -3, false, (keys, arguments, reply) =>
        {
            if (Combine(operation, keys, arguments, 2, arguments.Count, reply, isStored: true) is { } members)
            {
                CollectionCommands.Store(keys.Of(arguments[1]), members, reply);
            }
        }, KeyPlaces.All) { MayRunLong = true },
    ];

    /// <returns>Null if a key has another type. Then the answer is an error.</returns>
    private static FieldMap? Combine(
        SetOperation operation, RegisterEdit keys, Arguments arguments, int first, int end, ReplyWriter reply,
        bool isStored = false)
    {
        // A command can name one large set many times. Only the first set of a difference counts twice.
        var (sets, used) = (new List<FieldMap>(), new HashSet<RegisterEdit>());
        for (var i = first; i < end; i++)
        {
            var register = keys.Of(arguments[i]);
            if (FieldMap.OpenSet(register, reply) is not { } set)
            {
                return null;
            }
            if (i == first || used.Add(register))
            {
                sets.Add(set);
            }
        }
        var result = new FieldMap(ValueKind.Set, default, keys.Work);
        var (sources, filters) = operation == SetOperation.Union ? (sets, []) : (sets[..1], sets[1..]);
        foreach (var source in sources)
        {
            for (var place = 0; place < source.Count; place++)
            {
                keys.Work.Spend(1);
                var member = source.NameAt(place);
                var isKept = true;
                for (var i = 0; isKept && i < filters.Count; i++)
                {
                    isKept = filters[i].Contains(member) == (operation == SetOperation.Intersection);
                }
                if (isKept)
                {
                    result.Put(member);
                }
            }

            // A union of many sets must not fill the memory before it is refused.
            if (isStored)
            {
                result.RequireStorable();
            }
            else if (result.Bytes + (AnswerBytesPerMember * result.Count) > RespLimits.AnswerBytesMax)
            {
                throw new AnswerTooLongException();
            }
        }
        return result;
    }

    private static void CountCommon(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var limit = 0L;
        var error = !Numbers.TryRead(arguments[1], out long count) || count < 1 ? "ERR numkeys should be greater than 0"
            : count > arguments.Count - 2 ? "ERR Number of keys can't be greater than number of args" : null;
        for (var i = 2 + (int)count; error is null && i < arguments.Count; i += 2)
        {
            error = !arguments.Is(i, "LIMIT"u8) || i + 1 == arguments.Count ? Errors.Syntax
                : !Numbers.TryRead(arguments[i + 1], out limit) || limit < 0 ? Errors.NegativeLimit : null;
        }
        if (error is not null)
        {
            reply.Error(error);
        }
        else if (Combine(SetOperation.Intersection, keys, arguments, 2, 2 + (int)count, reply) is { } members)
        {
            reply.Integer(limit == 0 ? members.Count : Math.Min(limit, members.Count));
        }
    }

    private static void Move(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        var (source, target) = (keys.Of(arguments[1]), keys.Of(arguments[2]));
        if (!source.Exists)
        {
            reply.Integer(0);
        }
        else if (FieldMap.OpenSet(source, reply) is { } members && FieldMap.OpenSet(target, reply) is { } others)
        {
            reply.Integer(members.Contains(arguments[3]));
            if (source != target && members.Remove(arguments[3]))
            {
                source.Save(members);
                target.Save(others, hasChanged: others.Put(arguments[3]));
            }
        }
    }
}
