namespace Synod.KeyValue.Watches;

/// <summary>The keys of a watch: a single key, an interval, or all keys from the first one on.</summary>
internal readonly struct WatchRange
{
    private readonly ReadOnlyMemory<byte> _end;

    private WatchRange(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, bool isSingle, bool isOpen)
    {
        First = first;
        _end = end;
        IsSingle = isSingle;
        IsOpen = isOpen;
    }

    /// <summary>The lowest key.</summary>
    public ReadOnlyMemory<byte> First { get; }

    /// <summary>The end of the interval (exclusive). It has no meaning if the range is a single key or open.</summary>
    public ReadOnlyMemory<byte> End => _end;

    /// <summary>Whether the range is a single key.</summary>
    public bool IsSingle { get; }

    /// <summary>Whether the range has no end.</summary>
    public bool IsOpen { get; }

    /// <summary>Whether the range contains no key.</summary>
    public bool IsEmpty => !IsSingle && !IsOpen && First.Span.SequenceCompareTo(_end.Span) >= 0;

    /// <summary>A single key.</summary>
    public static WatchRange Single(ReadOnlyMemory<byte> key) => new(key, default, isSingle: true, isOpen: false);

    /// <summary>The keys from the first one up to the end (exclusive).</summary>
    public static WatchRange Below(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) =>
        new(first, end, isSingle: false, isOpen: false);

    /// <summary>All keys from the first one on.</summary>
    public static WatchRange From(ReadOnlyMemory<byte> first) => new(first, default, isSingle: false, isOpen: true);

    /// <summary>Whether the range contains a key.</summary>
    public bool Contains(ReadOnlySpan<byte> key)
    {
        if (IsSingle)
        {
            return key.SequenceEqual(First.Span);
        }
        return key.SequenceCompareTo(First.Span) >= 0 && (IsOpen || key.SequenceCompareTo(_end.Span) < 0);
    }
}
