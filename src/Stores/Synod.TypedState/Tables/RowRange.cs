using System.Diagnostics.CodeAnalysis;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;

namespace Synod.Contracts.Typed;

/// <summary>
/// Some rows of a table, in the order of their keys or of an index. It reads a row when the enumeration reaches it. A
/// command that uses it conflicts only with changes in this range.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
[SuppressMessage("Naming", "CA1710", Justification = "It is a part of a table, and cannot be created alone.")]
public sealed class RowRange<T> : RowSequence<KeyValuePair<string, T>>
    where T : notnull
{
    private readonly UnitOfWork _work;
    private readonly bool _isDescending;

    internal RowRange(
        UnitOfWork work, RowFormat format, RowSpan span, DeclaredIndex? index = null, bool isDescending = false) =>
        (_work, Format, Span, Index, _isDescending) = (work, format, span, index, isDescending);

    /// <summary>The number of rows. It reads none of them.</summary>
    public override int Count => _work.Scan(Span, Index).SummaryOf(Span.From, Span.To).Count;

    /// <summary>The keys of the rows in their table.</summary>
    public RowSequence<string> Keys => View(isReversed => Entries(isReversed).Select(static entry => entry.Key));

    /// <summary>The values of the rows.</summary>
    public RowSequence<T> Values => Map(static pair => pair.Value);

    internal RowFormat Format { get; }

    internal RowSpan Span { get; }

    internal DeclaredIndex? Index { get; }

    /// <summary>The same rows, from the last to the first.</summary>
    public RowRange<T> Descending() => new(_work, Format, Span, Index, isDescending: true);

    /// <summary>
    /// Some rows, and a cursor for those after them. The cursor works in later reads and on other instances, also if
    /// rows have equal values in an index, or if the last row of the page was removed.
    /// </summary>
    /// <param name="size">The most rows of the page.</param>
    /// <param name="cursor">The <see cref="RangePage{T}.Next"/> of the page before; null or empty at first.</param>
    /// <exception cref="ArgumentException">The cursor is damaged, or belongs to another order.</exception>
    public RangePage<T> Page(int size, string? cursor = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(size);
        // The first names stay after a rename, so a cursor works on both versions.
        var columns = Index?.Definition.Columns.Select(static column => column.Names[0]) ?? [];
        var cursors = new PageCursors($"{Span.Table}({string.Join(',', columns)}){_isDescending}");
        var rest = string.IsNullOrEmpty(cursor) ? Span : Span.Beyond(cursors.EntryOf(cursor), _isDescending);
        List<KeyValuePair<string, T>> rows = [];
        var last = "";
        foreach (var (entry, row) in _work.Scan(rest, Index).Between(rest.From, rest.To, _isDescending))
        {
            if (rows.Count == size)
            {
                return new(rows, cursors.After(last));
            }
            var key = Index?.Definition.KeyOf(entry) ?? entry;
            if (_work.TryGet<T>(new(Span.Table, key), row, Format, out var value))
            {
                rows.Add(new(key, value));
            }
            last = entry;
        }
        return new(rows, null);
    }

    internal override IEnumerable<KeyValuePair<string, T>> Items(bool isReversed)
    {
        foreach (var (key, row) in Entries(isReversed))
        {
            if (_work.TryGet<T>(new(Span.Table, key), row, Format, out var value))
            {
                yield return new(key, value);
            }
        }
    }

    private IEnumerable<(string Key, Row Row)> Entries(bool isReversed)
    {
        var entries = _work.Scan(Span, Index).Between(Span.From, Span.To, _isDescending != isReversed);
        return Index is null ? entries : entries.Select(entry => (Index.Definition.KeyOf(entry.Key), entry.Row));
    }
}
