using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Import.Values;

/// <summary>
/// The content of a key while a dump is read. A register encodes its whole content at each change, so a long
/// append-only file would take quadratic time. These values apply the frequent commands in place.
/// </summary>
internal abstract class DumpedValue
{
    /// <summary>The time of expiry in Unix milliseconds, or null.</summary>
    public long? Expires { get; set; }

    public abstract ValueKind Kind { get; }

    /// <summary>Whether Redis would have deleted the key.</summary>
    public abstract bool IsEmpty { get; }

    /// <summary>The arguments of the command that <see cref="CreatorOf"/> names.</summary>
    public abstract IEnumerable<byte[]> Words { get; }

    /// <summary>The command that creates a value.</summary>
    public static string CreatorOf(ValueKind kind) => kind switch
    {
        ValueKind.Hash => "hset",
        ValueKind.List => "rpush",
        ValueKind.Set => "sadd",
        ValueKind.SortedSet => "zadd",
        _ => "set",
    };

    /// <summary>The value that a command finds if its key does not exist.</summary>
    public static DumpedValue EmptyFor(string command) => command switch
    {
        "sadd" => new DumpedSet(),
        "lpush" or "rpush" => new DumpedList(),
        ['h', ..] => new DumpedHash(),
        ['z', ..] => new DumpedSortedSet(),
        _ => new DumpedString(),
    };

    public static DumpedValue Of(ValueKind kind, IEnumerable<byte[]> words, long? expires)
    {
        var value = EmptyFor(CreatorOf(kind));
        value.TryApply(CreatorOf(kind), [.. words]);
        value.Expires = expires;
        return value;
    }

    public virtual DumpedValue Copy() => Of(Kind, Words, Expires);

    /// <summary>Applies a command. Returns false, and changes nothing, for a rare or malformed command.</summary>
    /// <param name="command">Its name in lower case.</param>
    /// <param name="arguments">The words after the key.</param>
    public abstract bool TryApply(string command, byte[][] arguments);

    /// <summary>The first place and the length of a range whose ends can count from the end.</summary>
    protected static (int First, int Length) RangeOf(long start, long stop, int count)
    {
        var first = Math.Clamp(start < 0 ? start + count : start, 0, count);
        var last = Math.Clamp(stop < 0 ? stop + count : stop, -1, count - 1);
        return ((int)first, (int)Math.Max(last - first + 1, 0));
    }
}

/// <summary>A key whose content is not known, or does not fit a register.</summary>
internal sealed class UnknownValue(string problem) : DumpedValue
{
    public string Problem => problem;

    public override ValueKind Kind => ValueKind.None;

    public override bool IsEmpty => false;

    public override IEnumerable<byte[]> Words => [];

    public override DumpedValue Copy() => new UnknownValue(problem) { Expires = Expires };

    /// <summary>
    /// The command may have deleted or replaced the key. So the time of expiry is dropped; otherwise a key that still
    /// exists could count as expired, and would not be named.
    /// </summary>
    public override bool TryApply(string command, byte[][] arguments)
    {
        Expires = null;
        return true;
    }
}
