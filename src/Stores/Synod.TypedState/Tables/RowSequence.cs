using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Synod.Contracts.Typed;

/// <summary>
/// The rows of a table or a range, or their keys or values. It reads a row when the enumeration reaches it.
/// <c>Count()</c>, <c>Any()</c> and <c>Last()</c> take the same time for any number of rows.
/// </summary>
/// <typeparam name="TItem">A row with its key, a key, or a value.</typeparam>
/// <remarks>It is no list, because LINQ would then skip rows if a command removes some while it enumerates.</remarks>
[SuppressMessage("Naming", "CA1710", Justification = "It is a part of a table, and cannot be created alone.")]
[SuppressMessage("Design", "CA1010", Justification = "ICollection only gives LINQ the count.")]
[SuppressMessage("Design", "CA1033", Justification = "No other assembly can derive from it.")]
public abstract class RowSequence<TItem> : IReadOnlyCollection<TItem>, ICollection
{
    private protected RowSequence()
    {
    }

    /// <summary>The number of rows. It reads none of them.</summary>
    public abstract int Count { get; }

    bool ICollection.IsSynchronized => false;

    object ICollection.SyncRoot => this;

    /// <summary>The last item. It reads no other row.</summary>
    /// <exception cref="InvalidOperationException">There is no row.</exception>
    public TItem Last() => Items(isReversed: true).First();

    /// <summary>The last item that meets a condition. It reads no earlier row.</summary>
    /// <exception cref="InvalidOperationException">There is no such item.</exception>
    public TItem Last(Func<TItem, bool> predicate) => Items(isReversed: true).First(predicate);

    /// <summary>The last item, or the default of its type. It reads no other row.</summary>
    public TItem? LastOrDefault() => Items(isReversed: true).FirstOrDefault();

    /// <summary>The last item that meets a condition, or the default of its type. It reads no earlier row.</summary>
    public TItem? LastOrDefault(Func<TItem, bool> predicate) => Items(isReversed: true).FirstOrDefault(predicate);

    /// <summary>The items from the last to the first. It reads only those that the caller takes.</summary>
    public IEnumerable<TItem> Reverse() => Items(isReversed: true);

    /// <inheritdoc/>
    public IEnumerator<TItem> GetEnumerator() => Items(isReversed: false).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    void ICollection.CopyTo(Array array, int index) => Items(isReversed: false).ToArray().CopyTo(array, index);

    internal abstract IEnumerable<TItem> Items(bool isReversed);

    internal RowSequence<TOther> Map<TOther>(Func<TItem, TOther> select) =>
        View(isReversed => Items(isReversed).Select(select));

    /// <summary>Another sequence with one item for each of these rows.</summary>
    private protected RowSequence<TOther> View<TOther>(Func<bool, IEnumerable<TOther>> items) =>
        new RowView<TOther>(this, items);
}

internal sealed class RowView<TItem>(ICollection rows, Func<bool, IEnumerable<TItem>> items) : RowSequence<TItem>
{
    public override int Count => rows.Count;

    internal override IEnumerable<TItem> Items(bool isReversed) => items(isReversed);
}
