using Synod.Registers.Contents;

namespace Synod.Registers.Expiry;

/// <summary>The time of day lies between these Unix milliseconds, unless the clocks of a majority are wrong.</summary>
internal readonly record struct TimeBounds(long Earliest, long Latest)
{
    private const long SpreadMillisecondsMax = 1000;

    /// <summary>Whether the clocks of a majority agree.</summary>
    public bool IsNarrow => Latest - Earliest <= SpreadMillisecondsMax;
}

/// <summary>
/// Gives a time to live its <em>date</em>: the latest time of day at which it can have begun. A node that has not
/// counted it from the beginning takes its age from that date. See docs/decisions/0038.
/// </summary>
/// <param name="read">Returns the time of day; null until the node has once known the clocks of a majority.</param>
/// <param name="mayWrite">Whether all members can read a value with a date.</param>
internal sealed class ExpiryDates(Func<TimeBounds?> read, Func<bool> mayWrite)
{
    /// <summary>The journal holds no negative running time.</summary>
    private const long AgeMillisecondsMax = (long)ExpiryClock.FirstStart;

    public bool AreAllowed => mayWrite();

    /// <summary>Whether dates will be allowed in a moment, so that a new time to live should wait for that.</summary>
    public Func<bool> AreDue { get; init; } = static () => false;

    public TimeBounds? Now => read();

    /// <summary>The time that has certainly passed since a date. A date of 0 stands for none.</summary>
    public static TimeSpan AgeOf(ulong date, TimeBounds? now) => date == 0 || now is not { } known
        ? TimeSpan.Zero
        : TimeSpan.FromMilliseconds(Math.Clamp(known.Earliest - (long)date, 0, AgeMillisecondsMax));

    /// <summary>The date of a time to live that has at least this age; 0 if it cannot have one now.</summary>
    public ulong DateOf(TimeSpan age) => AreAllowed && Now is { } now
        ? (ulong)Math.Clamp(now.Latest - (age.Ticks / TimeSpan.TicksPerMillisecond), 0, (long)ContentHead.DateMax)
        : 0;
}
