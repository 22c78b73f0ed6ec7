using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Access;

/// <summary>What a permission allows. The numbers are etcd's, and they are on disk.</summary>
internal enum AccessMode : byte
{
    /// <summary>Reads, comparisons and watches.</summary>
    Read = 0,

    /// <summary>Puts and deletions.</summary>
    Write = 1,

    /// <summary>Both.</summary>
    ReadWrite = 2,
}

/// <summary>The store that a permission opens. The numbers are on disk.</summary>
internal enum GrantStore : byte
{
    /// <summary>Each store that has names in the interval. Up to data format 8, there was no other kind.</summary>
    All = 0,

    /// <summary>The keys of etcd and Redis, with locks and channels.</summary>
    Keys = 1,

    /// <summary>Objects, which are named <c>s3/BUCKET/KEY</c>.</summary>
    S3 = 2,

    /// <summary>Object databases, which are named <c>zeo/NAME</c>.</summary>
    Zodb = 3,

    /// <summary>The tables of typed states, which are named <c>rows/STATE/TABLE</c>.</summary>
    Rows = 4,

    /// <summary>The tree, which is named <c>zookeeper</c>, and its subtrees, such as <c>zookeeper/shop</c>.</summary>
    ZooKeeper = 5,
}

/// <summary>The permission of a role for an interval of names in a store.</summary>
internal readonly struct KeyGrant(AccessMode mode, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd)
{
    /// <summary>What is allowed.</summary>
    public AccessMode Mode { get; } = mode;

    /// <summary>The first key.</summary>
    public ReadOnlyMemory<byte> Key { get; } = key;

    /// <summary>The range end, as described for <see cref="KeyInterval"/>.</summary>
    public ReadOnlyMemory<byte> RangeEnd { get; } = rangeEnd;

    /// <summary>The store.</summary>
    public GrantStore Store { get; init; }

    /// <summary>
    /// Ignores the mode, because a role has one permission for each interval and store. <see cref="GrantStore.All"/>
    /// comes last. Otherwise the others could replace it when a snapshot grants them in this order.
    /// </summary>
    internal static Comparer<KeyGrant> ByInterval { get; } = Comparer<KeyGrant>.Create(static (left, right) =>
    {
        var order = left.Key.Span.SequenceCompareTo(right.Key.Span);
        if (order == 0)
        {
            order = left.RangeEnd.Span.SequenceCompareTo(right.RangeEnd.Span);
        }
        return order == 0 ? (int)right.Store - (int)left.Store : order;
    });

    internal KeyInterval Interval => new(Key.Span, RangeEnd.Span);

    internal bool Opens(GrantStore store) => Store == store || Store == GrantStore.All;
}
