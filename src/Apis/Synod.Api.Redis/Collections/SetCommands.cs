using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>Commands on one set.</summary>
internal static class SetCommands
{
    public static CommandSpec[] All =>
    [
        new("sadd", -3, false, Add),
        new("smembers", 2, true, static (register, _, reply) => WriteSet(FieldMap.OpenSet(register, reply), reply)),
        new("sismember", 3, true, Contains),
        new("smismember", -3, true, Contains),
        new("spop", -2, false, Pop),
    ];

    /// <summary>Writes nothing for null, because the answer is an error then.</summary>
    public static void WriteSet(FieldMap? set, ReplyWriter reply)
    {
        if (set is not null)
        {
            reply.Set(set.Count);
            set.WriteElements(Enumerable.Range(0, set.Count), reply);
        }
    }

    private static void Add(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (FieldMap.OpenSet(register, reply) is not { } set)
        {
            return;
        }
        var added = 0;
        for (var i = 2; i < arguments.Count; i++)
        {
            added += set.Put(arguments[i]) ? 1 : 0;
        }
        register.Save(set, hasChanged: added > 0);
        reply.Integer(added);
    }

    private static void Contains(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (FieldMap.OpenSet(register, reply) is not { } set)
        {
            return;
        }
        if (arguments.Is(0, "SMISMEMBER"u8))
        {
            reply.Array(arguments.Count - 2);
        }
        for (var i = 2; i < arguments.Count; i++)
        {
            reply.Integer(set.Contains(arguments[i]));
        }
    }

    private static void Pop(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var count = 1L;
        if (arguments.Count > 3 || (arguments.Count == 3 && (!Numbers.TryRead(arguments[2], out count) || count < 0)))
        {
            reply.Error(arguments.Count > 3 ? Errors.Syntax : Errors.NotPositive);
            return;
        }
        if (FieldMap.OpenSet(register, reply) is not { } set)
        {
            return;
        }
        var places = CollectionCommands.DrawPlaces(register, set.Count, count);
        if (arguments.Count == 3)
        {
            reply.Set(places.Length);
        }
        else if (places.Length == 0)
        {
            reply.Null();
        }
        set.WriteElements(places, reply);
        Array.ForEach(places, set.RemoveAt);
        register.Save(set, hasChanged: places.Length > 0);
    }
}
