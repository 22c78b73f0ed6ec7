namespace Synod.KeyValue.Reads;

/// <summary>
/// An interval of keys. Without a range end it is a single key. If the range end is a single zero byte, it contains all
/// keys from the first key on. Otherwise it contains the keys from the first key up to the range end (exclusive).
/// </summary>
/// <param name="key">The first key.</param>
/// <param name="rangeEnd">The range end.</param>
internal readonly ref struct KeyInterval(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
{
    /// <summary>The first key.</summary>
    public ReadOnlySpan<byte> Key { get; } = key;

    /// <summary>The range end, as in the request.</summary>
    public ReadOnlySpan<byte> RangeEnd { get; } = rangeEnd;

    /// <summary>Whether the interval is a single key.</summary>
    public bool IsPoint => RangeEnd.IsEmpty;

    /// <summary>Whether the interval has no upper bound.</summary>
    public bool IsUnbounded => RangeEnd.Length == 1 && RangeEnd[0] == 0;

    /// <summary>Whether the interval contains no key.</summary>
    public bool IsEmpty => !IsPoint && !IsUnbounded && Key.SequenceCompareTo(RangeEnd) >= 0;

    /// <summary>Whether the interval contains a key.</summary>
    public bool Contains(ReadOnlySpan<byte> key) => IsPoint
        ? key.SequenceEqual(Key)
        : key.SequenceCompareTo(Key) >= 0 && (IsUnbounded || key.SequenceCompareTo(RangeEnd) < 0);
}
