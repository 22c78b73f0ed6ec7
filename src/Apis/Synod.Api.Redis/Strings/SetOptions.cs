using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>The options of SET, GETEX and the commands that compare before they set.</summary>
internal struct SetOptions
{
    /// <summary>NX.</summary>
    public bool OnlyIfAbsent { get; private set; }

    /// <summary>XX.</summary>
    public bool OnlyIfPresent { get; private set; }

    /// <summary>GET.</summary>
    public bool ReturnsOld { get; private set; }

    /// <summary>KEEPTTL.</summary>
    public bool KeepsExpiry { get; private set; }

    /// <summary>PERSIST.</summary>
    public bool RemovesExpiry { get; private set; }

    /// <summary>EX, PX, EXAT or PXAT: milliseconds from now; zero or less if that time is past.</summary>
    public long? Expires { get; set; }

    private readonly bool HasExpiry => Expires is not null || KeepsExpiry || RemovesExpiry;

    /// <summary>Reads the options.</summary>
    /// <param name="arguments">The command.</param>
    /// <param name="index">The first option.</param>
    /// <param name="options">The options.</param>
    /// <param name="error">The error, if the result is false.</param>
    public static bool TryRead(Arguments arguments, int index, out SetOptions options, out string error)
    {
        options = default;
        error = Errors.Syntax;
        var isSet = !arguments.Is(0, "GETEX"u8);
        var (time, timeUnit) = (0, ExpiryUnit.Seconds);
        for (; index < arguments.Count; index++)
        {
            if (ExpiryTime.UnitOf(arguments[index]) is { } unit && index + 1 < arguments.Count && !options.HasExpiry)
            {
                (time, timeUnit) = (++index, unit);
                options.Expires = 0;
            }
            else if (isSet ? !options.TryReadSetWord(arguments, index) : !options.TryReadPersist(arguments, index))
            {
                return false;
            }
        }
        // As in Redis, a wrong word after the time is reported before a wrong time.
        if (options.Expires is null)
        {
            return true;
        }
        var isValid = ExpiryTime.TryReadPositive(arguments, time, timeUnit, out var milliseconds, out error);
        options.Expires = milliseconds;
        return isValid;
    }

    private bool TryReadPersist(Arguments arguments, int index)
    {
        if (HasExpiry || !arguments.Is(index, "PERSIST"u8))
        {
            return false;
        }
        return RemovesExpiry = true;
    }

    private bool TryReadSetWord(Arguments arguments, int index)
    {
        if (arguments.Is(index, "NX"u8) && !OnlyIfPresent)
        {
            return OnlyIfAbsent = true;
        }
        if (arguments.Is(index, "XX"u8) && !OnlyIfAbsent)
        {
            return OnlyIfPresent = true;
        }
        if (arguments.Is(index, "GET"u8))
        {
            return ReturnsOld = true;
        }
        if (arguments.Is(index, "KEEPTTL"u8) && Expires is null)
        {
            return KeepsExpiry = true;
        }
        return false;
    }
}
