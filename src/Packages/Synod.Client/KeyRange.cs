using System.Text;
using Google.Protobuf;

namespace Synod.Client;

/// <summary>One key, or all keys between two others. A text converts to the range of exactly that key.</summary>
/// <remarks>A range of several keys leaves out those of locks, elections and barriers.</remarks>
public readonly record struct KeyRange
{
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    private readonly ByteString? _key;
    private readonly ByteString? _end;
    private readonly bool _hasLocks;

    private KeyRange(ByteString key, ByteString end, bool hasLocks = false)
    {
        _key = key;
        _end = end;
        _hasLocks = hasLocks;
    }

    /// <summary>All keys.</summary>
    public static KeyRange All { get; } = new(Zero, Zero);

    /// <summary>The first key as etcd's requests encode it.</summary>
    internal ByteString Key => _key ?? Zero;

    /// <summary>The end as etcd's requests encode it; empty for one key.</summary>
    internal ByteString RangeEnd => _end ?? ByteString.Empty;

    internal bool SkipsLocks => !_hasLocks && !RangeEnd.IsEmpty;

    /// <summary>Exactly one key.</summary>
    public static KeyRange One(string key) => new(ByteString.CopyFromUtf8(key), ByteString.Empty);

    /// <summary>
    /// The keys from <paramref name="from"/> to before <paramref name="to"/>, in the order of their bytes.
    /// </summary>
    /// <exception cref="ArgumentException"><paramref name="to"/> is empty.</exception>
    public static KeyRange Between(string from, string to)
    {
        ArgumentException.ThrowIfNullOrEmpty(to); // For the servers, an empty end selects the first key.
        return new KeyRange(from is "" ? Zero : ByteString.CopyFromUtf8(from), ByteString.CopyFromUtf8(to));
    }

    /// <summary>All keys that begin with the prefix. An empty prefix selects every key.</summary>
    public static KeyRange Prefix(string prefix)
    {
        var start = Encoding.UTF8.GetBytes(prefix);
        // The end is the prefix with its last byte incremented; trailing 0xff bytes cannot be incremented.
        var last = Array.FindLastIndex(start, octet => octet != 0xff);
        if (last < 0)
        {
            return new KeyRange(start.Length == 0 ? Zero : ByteString.CopyFrom(start), Zero);
        }
        var end = start[..(last + 1)];
        end[last]++;
        return new KeyRange(ByteString.CopyFrom(start), ByteString.CopyFrom(end));
    }

    /// <summary>The range of exactly one key.</summary>
    public static implicit operator KeyRange(string key) => One(key);

    /// <summary>
    /// The same range with the keys of locks, elections and barriers. Deleting it takes each lock from its holder.
    /// </summary>
    public KeyRange WithLocks() => new(Key, RangeEnd, hasLocks: true);
}
