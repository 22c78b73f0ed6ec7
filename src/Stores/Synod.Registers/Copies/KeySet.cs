namespace Synod.Registers.Copies;

/// <summary>Keys in the order of their bytes.</summary>
internal sealed class KeySet() : SortedSet<ReadOnlyMemory<byte>>(Order)
{
    private static readonly Comparer<ReadOnlyMemory<byte>> Order =
        Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    /// <summary>The keys with a prefix, beginning at a key.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Within(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from)
    {
        var first = Order.Compare(from, prefix) < 0 ? prefix : from;
        return Count == 0 || Order.Compare(first, Max) > 0
            ? []
            : GetViewBetween(first, Max).TakeWhile(key => key.Span.StartsWith(prefix.Span));
    }
}
