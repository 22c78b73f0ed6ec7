namespace Synod.KeyValue.Reads;

/// <summary>The direction in which results are sorted.</summary>
internal enum SortOrder : byte
{
    /// <summary>No order was requested. Results are ascending.</summary>
    None = 0,

    /// <summary>The least result first.</summary>
    Ascending = 1,

    /// <summary>The greatest result first.</summary>
    Descending = 2,
}

/// <summary>The property by which results are sorted. Equal results are in ascending key order.</summary>
internal enum SortTarget : byte
{
    /// <summary>The key.</summary>
    Key = 0,

    /// <summary>The number of puts since the key was created.</summary>
    Version = 1,

    /// <summary>The revision at which the key was created.</summary>
    CreateRevision = 2,

    /// <summary>The revision of the last put.</summary>
    ModRevision = 3,

    /// <summary>The value.</summary>
    Value = 4,
}

/// <summary>A read of an interval of keys.</summary>
internal readonly ref struct RangeQuery
{
    /// <summary>The first key.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The range end, as described for <see cref="KeyInterval"/>.</summary>
    public ReadOnlySpan<byte> RangeEnd { get; init; }

    /// <summary>The most keys to return; 0 or less means all.</summary>
    public long Limit { get; init; }

    /// <summary>The revision to read at; 0 or less means the current one.</summary>
    public long Revision { get; init; }

    /// <summary>The direction of sorting. Results are sorted before the limit is applied.</summary>
    public SortOrder SortOrder { get; init; }

    /// <summary>The property by which results are sorted.</summary>
    public SortTarget SortTarget { get; init; }

    /// <summary>Whether to return keys without their values.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>Whether to return only the count.</summary>
    public bool CountOnly { get; init; }

    /// <summary>
    /// The least mod revision of returned keys; 0 for no filter. Filters are applied before the limit.
    /// </summary>
    public long MinModRevision { get; init; }

    /// <summary>The greatest mod revision of returned keys; 0 for no filter.</summary>
    public long MaxModRevision { get; init; }

    /// <summary>The least create revision of returned keys; 0 for no filter.</summary>
    public long MinCreateRevision { get; init; }

    /// <summary>The greatest create revision of returned keys; 0 for no filter.</summary>
    public long MaxCreateRevision { get; init; }

    /// <summary>Whether the count may stop at the first key above the limit, which saves a walk.</summary>
    internal bool NeedsNoCount { get; init; }

    /// <summary>Whether a filter is set.</summary>
    public bool IsFiltered =>
        (MinModRevision | MaxModRevision | MinCreateRevision | MaxCreateRevision) != 0;

    /// <summary>Whether the results have an order other than ascending key order.</summary>
    public bool IsSorted => SortTarget != SortTarget.Key || SortOrder == SortOrder.Descending;
}

/// <summary>The result of a range read, besides the returned keys.</summary>
/// <param name="Error">None, Compacted or FutureRevision. After an error no keys were returned.</param>
/// <param name="Revision">The current revision of the store, even if the read was at an older one.</param>
/// <param name="Count">
/// The number of keys in the interval at the revision of the read, regardless of limit and filters.
/// </param>
/// <param name="More">Whether the limit omitted keys that passed the filters.</param>
internal readonly record struct RangeResult(StoreError Error, long Revision, long Count, bool More);
