using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Strings;

/// <summary>The unit of a time to live, and whether it is a duration or a Unix time.</summary>
internal enum ExpiryUnit
{
    Seconds,
    Milliseconds,
    UnixSeconds,
    UnixMilliseconds,
}

/// <summary>Reads times to live.</summary>
internal static class ExpiryTime
{
    /// <summary>The longest time to live: about 29,000 years, the maximum of a TimeSpan.</summary>
    private const long MillisecondsMax = long.MaxValue / TimeSpan.TicksPerMillisecond;

    /// <summary>The unit that an option like PX names, or null.</summary>
    public static ExpiryUnit? UnitOf(ReadOnlySpan<byte> option) =>
        Ascii.EqualsIgnoreCase(option, "EX"u8) ? ExpiryUnit.Seconds
        : Ascii.EqualsIgnoreCase(option, "PX"u8) ? ExpiryUnit.Milliseconds
        : Ascii.EqualsIgnoreCase(option, "EXAT"u8) ? ExpiryUnit.UnixSeconds
        : Ascii.EqualsIgnoreCase(option, "PXAT"u8) ? ExpiryUnit.UnixMilliseconds
        : null;

    /// <summary>Reads a time that must be above zero; an absolute one can be in the past.</summary>
    /// <param name="arguments">The command.</param>
    /// <param name="index">The argument with the time.</param>
    /// <param name="unit">Its unit.</param>
    /// <param name="milliseconds">Milliseconds from now.</param>
    /// <param name="error">The error, if the result is false.</param>
    public static bool TryReadPositive(
        Arguments arguments, int index, ExpiryUnit unit, out long milliseconds, out string error)
    {
        milliseconds = 0;
        if (!Numbers.TryRead(arguments[index], out long value))
        {
            error = Errors.NoInteger;
            return false;
        }
        error = Errors.Expiry(arguments.Name);
        return value > 0 && TryConvert(value, unit, arguments.Now, out milliseconds);
    }

    /// <summary>Converts a time to milliseconds from now. A time that is too far away becomes the longest one.</summary>
    /// <returns>False if Redis could not store the time as a 64-bit number of milliseconds.</returns>
    public static bool TryConvert(long value, ExpiryUnit unit, long now, out long milliseconds)
    {
        milliseconds = 0;
        if (unit is ExpiryUnit.Seconds or ExpiryUnit.UnixSeconds)
        {
            if (value is > long.MaxValue / 1000 or < long.MinValue / 1000)
            {
                return false;
            }
            value *= 1000;
        }
        var isAbsolute = unit is ExpiryUnit.UnixSeconds or ExpiryUnit.UnixMilliseconds;
        if (!isAbsolute && value > long.MaxValue - now)
        {
            return false;
        }
        var fromNow = (Int128)value - (isAbsolute ? now : 0);
        milliseconds = (long)Int128.Clamp(fromNow, -MillisecondsMax, MillisecondsMax);
        return true;
    }
}
