using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>
/// Commands on the time to live of a register of any type. They do not change that of a lock, because its holder relies
/// on it.
/// </summary>
internal static class ExpiryCommands
{
    /// <summary>The answer if the key does not exist.</summary>
    private const long NoKey = -2;

    /// <summary>The answer if the key does not expire.</summary>
    private const long NoExpiry = -1;

    public static CommandSpec[] All =>
    [
        Setting("expire", ExpiryUnit.Seconds),
        Setting("pexpire", ExpiryUnit.Milliseconds),
        Setting("expireat", ExpiryUnit.UnixSeconds),
        Setting("pexpireat", ExpiryUnit.UnixMilliseconds),
        new("persist", 2, false, Persist),
        Reading("ttl", static (_, time) => SecondsOf((long)time)),
        Reading("pttl", static (_, time) => (long)time),
        Reading("expiretime", static (now, time) => SecondsOf(EndOf(now, time))),
        Reading("pexpiretime", EndOf),
    ];

    private static CommandSpec Setting(string name, ExpiryUnit unit) =>
        new(name, -3, false, (register, arguments, reply) => Expire(register, arguments, reply, unit))
        {
            ReadsTimeToLiveFrom = 4, // GT and LT compare with it.
        };

    /// <param name="name">The name of the command.</param>
    /// <param name="answerOf">Takes the Unix time of the command and the time that remains, in milliseconds.</param>
    private static CommandSpec Reading(string name, Func<long, double, long> answerOf) =>
        new(name, 2, true, (register, _, reply) => reply.Integer(
            !register.Exists ? NoKey
            : register.TimeToLive is { } time ? answerOf(register.Now, Math.Max(time.TotalMilliseconds, 0))
            : NoExpiry))
        {
            ReadsTimeToLiveFrom = 0,
        };

    /// <summary>The time of the command is rounded down, so the time that remains is rounded up.</summary>
    private static long EndOf(long now, double remaining) => now + (long)Math.Ceiling(remaining);

    private static long SecondsOf(long milliseconds) => (milliseconds + 500) / 1000;

    private static void Expire(RegisterEdit register, Arguments arguments, ReplyWriter reply, ExpiryUnit unit)
    {
        if (!TryReadCondition(arguments, out var condition, out var error))
        {
            reply.Error(error);
            return;
        }
        if (!Numbers.TryRead(arguments[2], out long value))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (!ExpiryTime.TryConvert(value, unit, arguments.Now, out var milliseconds))
        {
            reply.Error(Errors.Expiry(arguments.Name));
            return;
        }
        if (StringCommands.IsLock(register, reply))
        {
            return;
        }
        var applies = register.Exists && condition.Allows(register.TimeToLive, milliseconds);
        if (applies)
        {
            register.Expire(milliseconds);
        }
        reply.Integer(applies);
    }

    private static bool TryReadCondition(Arguments arguments, out Condition condition, out string error)
    {
        condition = default;
        for (var i = 3; i < arguments.Count; i++)
        {
            if (arguments.Is(i, "NX"u8))
            {
                condition.OnlyWithout = true;
            }
            else if (arguments.Is(i, "XX"u8))
            {
                condition.OnlyWith = true;
            }
            else if (arguments.Is(i, "GT"u8))
            {
                condition.OnlyLater = true;
            }
            else if (arguments.Is(i, "LT"u8))
            {
                condition.OnlyEarlier = true;
            }
            else
            {
                error = $"ERR Unsupported option {arguments.TextOf(i)}";
                return false;
            }
        }
        error = condition.OnlyWithout && (condition.OnlyWith || condition.OnlyLater || condition.OnlyEarlier)
            ? "ERR NX and XX, GT or LT options at the same time are not compatible"
            : condition.OnlyLater && condition.OnlyEarlier
                ? "ERR GT and LT options at the same time are not compatible"
                : "";
        return error.Length == 0;
    }

    private static void Persist(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (StringCommands.IsLock(register, reply))
        {
            return;
        }
        var expires = register.TimeToLive is not null;
        if (expires)
        {
            register.Persist();
        }
        reply.Integer(expires);
    }

    private struct Condition
    {
        public bool OnlyWithout { get; set; }

        public bool OnlyWith { get; set; }

        public bool OnlyLater { get; set; }

        public bool OnlyEarlier { get; set; }

        /// <summary>Whether a time to live may replace the current one. A key without one lives forever.</summary>
        public readonly bool Allows(TimeSpan? current, long milliseconds)
        {
            var isLater = current is { } time && milliseconds > time.TotalMilliseconds;
            var isEarlier = current is not { } old || milliseconds < old.TotalMilliseconds;
            return !(OnlyWithout && current is not null) && !(OnlyWith && current is null)
                && !(OnlyLater && !isLater) && !(OnlyEarlier && !isEarlier);
        }
    }
}
