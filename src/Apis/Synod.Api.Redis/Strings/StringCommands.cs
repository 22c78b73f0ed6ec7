using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>Commands that read and replace a string.</summary>
internal static class StringCommands
{
    /// <summary>The name of the command that MGET executes for each key. Other types count as absent.</summary>
    public static readonly byte[] GetIfString = "get-if-string"u8.ToArray();

    public static CommandSpec[] All =>
    [
        new("get", 2, true, Get),
        new("get-if-string", 2, true, ReadIfString) { IsInternal = true },
        new("set", -3, false, Set),
        new("setnx", 3, false, SetIfAbsent),
        new("setex", 4, false, SetWithExpiry),
        new("psetex", 4, false, SetWithExpiry),
        new("getset", 3, false, GetAndSet),
        new("getdel", 2, false, GetAndDelete) { Release = Release.Deletion },
        new("getex", -2, false, GetAndExpire),
    ];

    /// <summary>Writes the string, or nothing if there is none.</summary>
    /// <returns>False if the register has another type. Then the answer is an error.</returns>
    public static bool WriteValue(RegisterEdit register, ReplyWriter reply)
    {
        if (!register.Allows(ValueKind.String, reply))
        {
            return false;
        }
        if (register.Exists)
        {
            reply.Bulk(register.Value);
        }
        else
        {
            reply.Null();
        }
        return true;
    }

    private static void Get(RegisterEdit register, Arguments arguments, ReplyWriter reply) =>
        WriteValue(register, reply);

    public static void ReadIfString(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (register.Kind == ValueKind.String)
        {
            reply.Bulk(register.Value);
        }
        else
        {
            reply.Null();
        }
    }

    private static void Set(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!SetOptions.TryRead(arguments, 3, out var options, out var error))
        {
            reply.Error(error);
            return;
        }
        if (IsLock(register, reply) || (options.ReturnsOld && !WriteValue(register, reply)))
        {
            return;
        }
        if ((options.OnlyIfAbsent && register.Exists) || (options.OnlyIfPresent && !register.Exists))
        {
            if (!options.ReturnsOld)
            {
                reply.Null();
            }
            return;
        }
        Replace(register, arguments[2], options);
        if (!options.ReturnsOld)
        {
            reply.Ok();
        }
    }

    /// <summary>Replaces the string, as SET does.</summary>
    public static void Replace(RegisterEdit register, ReadOnlySpan<byte> value, in SetOptions options)
    {
        register.Write(ValueKind.String, value);
        if (options.Expires is { } milliseconds)
        {
            register.Expire(milliseconds);
        }
        else if (!options.KeepsExpiry)
        {
            register.Persist();
        }
    }

    private static void SetIfAbsent(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        reply.Integer(!register.Exists);
        if (!register.Exists)
        {
            register.Write(ValueKind.String, arguments[2]);
        }
    }

    private static void SetWithExpiry(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var unit = arguments.Is(0, "SETEX"u8) ? ExpiryUnit.Seconds : ExpiryUnit.Milliseconds;
        if (!ExpiryTime.TryReadPositive(arguments, 2, unit, out var milliseconds, out var error))
        {
            reply.Error(error);
            return;
        }
        if (!IsLock(register, reply))
        {
            Replace(register, arguments[3], new SetOptions { Expires = milliseconds });
            reply.Ok();
        }
    }

    /// <summary>Refuses a command that changes a value of any type, if the key is a held lock.</summary>
    public static bool IsLock(RegisterEdit register, ReplyWriter reply)
    {
        if (register.Kind == ValueKind.Lock)
        {
            register.Refuse(
                "WRONGTYPE the key is a lock; EXTEND changes its time, UNLOCK frees it, and DEL removes it by force",
                reply);
        }
        return register.Kind == ValueKind.Lock;
    }

    private static void GetAndSet(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (WriteValue(register, reply))
        {
            Replace(register, arguments[2], default);
        }
    }

    private static void GetAndDelete(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (WriteValue(register, reply) && register.Exists)
        {
            register.Delete();
        }
    }

    private static void GetAndExpire(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!SetOptions.TryRead(arguments, 2, out var options, out var error))
        {
            reply.Error(error);
            return;
        }
        if (!WriteValue(register, reply) || !register.Exists)
        {
            return;
        }
        if (options.Expires is { } milliseconds)
        {
            register.Expire(milliseconds);
        }
        else if (options.RemovesExpiry && register.TimeToLive is not null)
        {
            register.Persist();
        }
    }
}
