using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Access;

/// <summary>What a permission allows. The numbers are etcd's, and they are on disk.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AccessMode : byte
{
    /// <summary>Reads, comparisons and watches.</summary>
    Read = 0,

    /// <summary>Puts and deletions.</summary>
    Write = 1,

    /// <summary>Both.</summary>
    ReadWrite = 2,
}

/// <summary>The permission of a role for an interval of keys.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct KeyGrant(AccessMode mode, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd)
{
    /// <summary>What is allowed.</summary>
    public AccessMode Mode { get; } = mode;

    /// <summary>The first key.</summary>
    public ReadOnlyMemory<byte> Key { get; } = key;

    /// <summary>The range end, as described for <see cref="KeyInterval"/>.</summary>
    public ReadOnlyMemory<byte> RangeEnd { get; } = rangeEnd;

    /// <summary>Orders by interval alone, because a role has one permission for each interval.</summary>
    internal static Comparer<KeyGrant> ByInterval { get; } = Comparer<KeyGrant>.Create(static (left, right) =>
        left.Key.Span.SequenceCompareTo(right.Key.Span) is var order and not 0
            ? order
            : left.RangeEnd.Span.SequenceCompareTo(right.RangeEnd.Span));

    internal KeyInterval Interval => new(Key.Span, RangeEnd.Span);
}
