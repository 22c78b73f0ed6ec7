using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Access;

/// <summary>The union of intervals of keys. Intervals that overlap or touch are merged.</summary>
internal sealed class KeySet
{
    /// <summary>In key order. The end is exclusive; null means no end.</summary>
    private readonly List<(byte[] First, byte[]? End)> _parts = [];

    public KeySet(IEnumerable<KeyGrant> grants)
    {
        foreach (var grant in grants.Order(KeyGrant.ByInterval))
        {
            var interval = grant.Interval;
            byte[]? end = interval.IsUnbounded ? null : interval.IsPoint ? [.. interval.Key, 0] : [.. interval.RangeEnd];
            if (_parts.Count == 0 || EndsBefore(_parts[^1].End, interval.Key))
            {
                _parts.Add(([.. interval.Key], end));
            }
            else if (end is null || EndsBefore(_parts[^1].End, end))
            {
                _parts[^1] = (_parts[^1].First, end);
            }
        }
    }

    public static KeySet Empty { get; } = new([]);

    /// <summary>The merged intervals in key order. The caller must not change their bytes.</summary>
    public IReadOnlyList<(byte[] First, byte[]? End)> Parts => _parts;

    /// <summary>Whether the set has every possible key.</summary>
    public bool IsEverything => _parts is [([] or [0], null)];

    /// <summary>Whether the set has every possible key of an interval.</summary>
    public bool Covers(KeyInterval interval)
    {
        var index = LastBeginningUpTo(interval.Key.IsEmpty ? [0] : interval.Key);
        if (index < 0)
        {
            return false;
        }
        return _parts[index].End is not { } end
            || (interval.Key.SequenceCompareTo(end) < 0 && !interval.IsUnbounded && !EndsBefore(end, interval.RangeEnd));
    }

    /// <summary>Whether the set has any key that begins with a prefix.</summary>
    public bool HasAnyWith(byte[] prefix) => Covers(new KeyInterval(prefix, default))
        || _parts.Exists(part => part.First.AsSpan().StartsWith(prefix));

    /// <summary>The keys of the set that begin with a prefix, in key order.</summary>
    public IEnumerable<NameRange> With(byte[] prefix) =>
        from part in _parts
        let first = part.First.AsSpan().SequenceCompareTo(prefix) > 0 ? part.First : prefix
        where first.StartsWith(prefix) && (part.End is null || EndsBefore(first, part.End))
        select new NameRange(prefix, first, part.End is { } end && end.StartsWith(prefix) ? end : null);

    private static bool EndsBefore(byte[]? end, ReadOnlySpan<byte> key) =>
        end is not null && key.SequenceCompareTo(end) > 0;

    private int LastBeginningUpTo(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _parts.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = key.SequenceCompareTo(_parts[middle].First) >= 0 ? (middle + 1, high) : (low, middle);
        }
        return low - 1;
    }
}
