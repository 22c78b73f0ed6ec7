using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Synod.Contracts.Typed;

/// <summary>
/// Some rows of a table, in the order of their keys or of an index. It reads a row when the enumeration reaches it. A
/// command that uses it conflicts only with changes in this range.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
[SuppressMessage("Naming", "CA1710", Justification = "It is a part of a table, and cannot be created alone.")]
public sealed class RowRange<T> : IReadOnlyCollection<KeyValuePair<string, T>>
    where T : notnull
{
    private readonly UnitOfWork _work;
    private readonly bool _isDescending;

    internal RowRange(
        UnitOfWork work, RowFormat format, RowSpan span, DeclaredIndex? index = null, bool isDescending = false) =>
        (_work, Format, Span, Index, _isDescending) = (work, format, span, index, isDescending);

    /// <summary>The number of rows. It reads none of them.</summary>
    public int Count => _work.Scan(Span, Index).SummaryOf(Span.From, Span.To).Count;

    /// <summary>The keys of the rows in their table.</summary>
    public IEnumerable<string> Keys => Entries().Select(static entry => entry.Key);

    /// <summary>The values of the rows.</summary>
    public IEnumerable<T> Values => this.Select(static pair => pair.Value);

    internal RowFormat Format { get; }

    internal RowSpan Span { get; }

    internal DeclaredIndex? Index { get; }

    /// <summary>The same rows, from the last to the first.</summary>
    public RowRange<T> Descending() => new(_work, Format, Span, Index, isDescending: true);

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<string, T>> GetEnumerator()
    {
        foreach (var (key, row) in Entries())
        {
            if (_work.TryGet<T>(new(Span.Table, key), row, Format, out var value))
            {
                yield return new(key, value);
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private IEnumerable<(string Key, Row Row)> Entries()
    {
        var entries = _work.Scan(Span, Index).Between(Span.From, Span.To, _isDescending);
        return Index is null ? entries : entries.Select(entry => (Index.Definition.KeyOf(entry.Key), entry.Row));
    }
}
