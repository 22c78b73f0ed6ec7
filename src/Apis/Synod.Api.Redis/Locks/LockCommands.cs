using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;
using Synod.Registers.Values;

namespace Synod.Api.Redis.Locks;

/// <summary>
/// Synod's own locks. The answer to LOCK is a fencing token: each new holder of a key gets a larger one. A resource
/// should refuse every token that is smaller than one it has seen. This protects it from a former holder that has not
/// noticed the expiry of its lock.
/// </summary>
internal static class LockCommands
{
    public static CommandSpec[] All =>
    [
        new("lock", 4, false, Lock) { UsesVersion = true },
        new("extend", 4, false, Extend) { UsesVersion = true },
        new("unlock", 3, false, Unlock) { UsesVersion = true, Release = Release.Unlock, TakesNoSpace = true },
        new("lockinfo", 2, true, Describe) { UsesVersion = true, ReadsTimeToLiveFrom = 0 },
    ];

    /// <summary>
    /// LOCK key owner milliseconds: answers the token, or nothing if another owner holds the lock. The holder gets its own
    /// token again, so it can repeat a command whose outcome is unknown.
    /// </summary>
    private static void Lock(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!TryReadTime(register, arguments, reply, out var milliseconds))
        {
            return;
        }
        if (LockRules.Take(register.Value, arguments[2], register.NextVersion) is not { } content)
        {
            reply.Null();
            return;
        }
        register.Write(ValueKind.Lock, content);
        register.Expire(milliseconds);
        reply.Integer(TokenOf(register));
    }

    /// <summary>EXTEND key owner milliseconds: answers the token, or nothing if the owner does not hold the lock.</summary>
    private static void Extend(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!TryReadTime(register, arguments, reply, out var milliseconds))
        {
            return;
        }
        if (!LockRules.IsHeldBy(register.Value, arguments[2]))
        {
            reply.Null();
            return;
        }
        register.Expire(milliseconds);
        reply.Integer(TokenOf(register));
    }

    /// <summary>UNLOCK key owner: answers 1, or 0 if the owner does not hold the lock.</summary>
    private static void Unlock(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!register.Allows(ValueKind.Lock, reply))
        {
            return;
        }
        var isHeld = LockRules.IsHeldBy(register.Value, arguments[2]);
        if (isHeld)
        {
            register.Delete();
        }
        reply.Integer(isHeld);
    }

    /// <summary>LOCKINFO key: answers owner, token and remaining milliseconds, or nothing.</summary>
    private static void Describe(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!register.Allows(ValueKind.Lock, reply))
        {
            return;
        }
        if (!register.Exists)
        {
            reply.NullArray();
            return;
        }
        reply.Map(3);
        reply.Bulk("owner");
        reply.Bulk(LockRules.OwnerOf(register.Value));
        reply.Bulk("token");
        reply.Integer(TokenOf(register));
        reply.Bulk("pttl");
        reply.Integer((long)Math.Max(register.TimeToLive?.TotalMilliseconds ?? 0, 0));
    }

    private static bool TryReadTime(
        RegisterEdit register, Arguments arguments, ReplyWriter reply, out long milliseconds)
    {
        if (!ExpiryTime.TryReadPositive(arguments, 3, ExpiryUnit.Milliseconds, out milliseconds, out var error))
        {
            reply.Error(error);
            return false;
        }
        return register.Allows(ValueKind.Lock, reply);
    }

    private static long TokenOf(RegisterEdit register) => (long)LockRules.TokenOf(register.Value);
}
