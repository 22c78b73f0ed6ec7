using Synod.Registers.Transactions;

namespace Synod.Registers.Copies;

/// <summary>Keys in the order of their bytes.</summary>
internal sealed class KeySet() : SortedSet<ReadOnlyMemory<byte>>(TransactionExchange.KeyOrder)
{
    /// <summary>The keys with a prefix, beginning at a key.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Within(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from)
    {
        var first = Comparer.Compare(from, prefix) < 0 ? prefix : from;
        return Count == 0 || Comparer.Compare(first, Max) > 0
            ? []
            : GetViewBetween(first, Max).TakeWhile(key => key.Span.StartsWith(prefix.Span));
    }
}
