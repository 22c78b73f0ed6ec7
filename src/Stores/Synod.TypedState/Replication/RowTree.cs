namespace Synod.TypedState.Replication;

/// <summary>What tells whether a range has changed: a write raises the stamp, and a removal lowers the count.</summary>
/// <param name="Count">The number of rows.</param>
/// <param name="Newest">Their highest stamp.</param>
internal readonly record struct RangeSummary(int Count, ulong Newest);

/// <summary>
/// Rows in the ordinal order of their keys: an immutable B+ tree. The collections of .NET can neither begin at a key
/// nor summarize a range. A range includes its first key and excludes its last; null is no bound.
/// </summary>
internal sealed class RowTree
{
    /// <summary>Wide nodes cause fewer cache misses, and leave the garbage collector fewer objects to move.</summary>
    private const int WidthMax = 32;

    /// <summary>Only the root can be narrower.</summary>
    private const int WidthMin = WidthMax / 4;

    /// <summary>The key of each row, or the first key of each child.</summary>
    private readonly string[] _keys;

    /// <summary>Empty in an inner node.</summary>
    private readonly Row[] _rows;

    /// <summary>Empty in a leaf.</summary>
    private readonly RowTree[] _children;
    private readonly RowTotals _totals;

    private RowTree(string[] keys, Row[] rows, RowTree[] children, RowTotals? known = null)
    {
        (_keys, _rows, _children) = (keys, rows, children);
        _totals = known ?? (IsLeaf
            ? rows.Aggregate(RowTotals.None, static (sum, row) => sum + RowTotals.Of(row))
            : children.Aggregate(RowTotals.None, static (sum, child) => sum + child._totals));
    }

    public static RowTree Empty { get; } = new([], [], []);

    public int Count => _totals.Count;

    /// <summary>The oldest format among the rows.</summary>
    public ushort UpgradesMin => _totals.UpgradesMin;

    public ushort UpgradesMax => _totals.UpgradesMax;

    public IEnumerable<string> Keys => Between(null, null).Select(static entry => entry.Key);

    private bool IsLeaf => _children.Length == 0;

    private int Width => _keys.Length;

    /// <param name="sorted">Rows with ascending keys.</param>
    public static RowTree Of(List<(string Key, Row Row)> sorted) =>
        new RowTree([.. sorted.Select(static e => e.Key)], [.. sorted.Select(static e => e.Row)], []).AsRoot();

    public Row? Find(string key)
    {
        var node = this;
        while (!node.IsLeaf)
        {
            node = node._children[node.ChildOf(key)];
        }
        return node.Search(key) is >= 0 and var at ? node._rows[at] : null;
    }

    /// <summary>Sets a row, or removes it if it is null.</summary>
    public RowTree With(string key, Row? row) => Changed(key, row).AsRoot();

    public IEnumerable<(string Key, Row Row)> Between(string? from, string? to, bool isDescending = false)
    {
        Stack<RowTree> rest = [];
        for (var node = this; node is not null; rest.TryPop(out node))
        {
            var (first, end) = node.Cover(from, to);
            for (var i = 0; i < end - first; i++)
            {
                var at = isDescending == node.IsLeaf ? end - 1 - i : first + i; // The stack reverses the children.
                if (node.IsLeaf)
                {
                    yield return (node._keys[at], node._rows[at]);
                }
                else
                {
                    rest.Push(node._children[at]);
                }
            }
        }
    }

    public RangeSummary SummaryOf(string? from, string? to)
    {
        if (from is null && to is null)
        {
            return new(Count, _totals.Newest);
        }
        var (first, end) = Cover(from, to);
        RangeSummary sum = default;
        for (var at = first; at < end; at++)
        {
            var part = IsLeaf
                ? new(1, _rows[at].Stamp)
                : _children[at].SummaryOf(at == first ? from : null, at == end - 1 ? to : null);
            sum = new(sum.Count + part.Count, Math.Max(sum.Newest, part.Newest));
        }
        return sum;
    }

    /// <summary>The rows that were written after a revision.</summary>
    public IEnumerable<(string Key, Row Row)> WrittenAfter(ulong revision) =>
        RowsIn(node => node._totals.Newest > revision).Where(entry => entry.Row.Stamp > revision);

    /// <summary>The rows whose format has fewer upgrades.</summary>
    public IEnumerable<(string Key, Row Row)> OlderThan(int upgrades) =>
        RowsIn(node => node.UpgradesMin < upgrades).Where(entry => entry.Row.Upgrades < upgrades);

    /// <summary>The rows that another version of this tree lacks. It skips what the two share.</summary>
    public IEnumerable<(string Key, Row Row)> Except(RowTree other) =>
        RowsIn(node => !other.Has(node)).Where(entry => !ReferenceEquals(other.Find(entry.Key), entry.Row));

    private static RowTree Above(RowTree[] children) =>
        new(Array.ConvertAll(children, static child => child._keys[0]), [], children);

    private static RowTree Joined(RowTree left, RowTree right) =>
        new([.. left._keys, .. right._keys], [.. left._rows, .. right._rows], [.. left._children, .. right._children]);

    /// <summary>A copy in which some items take the place of others.</summary>
    private static T[] Spliced<T>(ReadOnlySpan<T> items, int at, int removed, params ReadOnlySpan<T> added) =>
        [.. items[..at], .. added, .. items[(at + removed)..]];

    /// <summary>The result can be too wide or too narrow. Its parent corrects that.</summary>
    private RowTree Changed(string key, Row? row)
    {
        if (IsLeaf)
        {
            var place = Search(key);
            var totals = _totals.Replacing(RowTotals.Of(place < 0 ? null : _rows[place]), RowTotals.Of(row));
            return (place, row) switch
            {
                ( < 0, null) => this,
                ( < 0, _) => new(Spliced(_keys, ~place, 0, key), Spliced(_rows, ~place, 0, row), [], totals),
                (_, null) => new(Spliced<string>(_keys, place, 1), Spliced<Row>(_rows, place, 1), [], totals),
                _ => new(_keys, Spliced(_rows, place, 1, row), [], totals),
            };
        }
        var at = ChildOf(key);
        var child = _children[at].Changed(key, row);
        if (child.Width < WidthMin)
        {
            var pair = at == 0 ? Joined(child, _children[1]) : Joined(_children[at - 1], child);
            return Above(Spliced(_children, Math.Max(at - 1, 0), 2, pair.Parts()));
        }
        return child.Width <= WidthMax && ReferenceEquals(child._keys[0], _keys[at])
            ? new(_keys, [], Spliced(_children, at, 1, child), _totals.Replacing(_children[at]._totals, child._totals))
            : Above(Spliced(_children, at, 1, child.Parts()));
    }

    private RowTree AsRoot() => Width > WidthMax ? Above(Parts()).AsRoot() : _children is [var only] ? only : this;

    /// <summary>The fewest nodes of about equal width that have the content of this one.</summary>
    private RowTree[] Parts()
    {
        var parts = new RowTree[(Width + WidthMax - 1) / WidthMax];
        for (var i = 0; i < parts.Length; i++)
        {
            var part = (int)(i * (long)Width / parts.Length)..(int)((i + 1L) * Width / parts.Length);
            parts[i] = IsLeaf ? new(_keys[part], _rows[part], []) : new(_keys[part], [], _children[part]);
        }
        return parts;
    }

    /// <summary>The place of a key, or the complement of the place that it would get.</summary>
    private int Search(string key) => _keys.AsSpan().BinarySearch(new OrdinalKey(key));

    private int ChildOf(string key) => Search(key) is var at && at >= 0 ? at : Math.Max(~at - 1, 0);

    private int CountBefore(string key) => Search(key) is var at && at >= 0 ? at : ~at;

    /// <summary>The places of the rows in a range, or of the children that can have some.</summary>
    private (int First, int End) Cover(string? from, string? to) =>
        (from is null ? 0 : IsLeaf ? CountBefore(from) : ChildOf(from), to is null ? Width : CountBefore(to));

    private bool Has(RowTree node) =>
        node == this || (!IsLeaf && node.Width > 0 && _children[ChildOf(node._keys[0])].Has(node));

    private IEnumerable<(string Key, Row Row)> RowsIn(Func<RowTree, bool> isEntered) =>
        !isEntered(this) ? [] : IsLeaf ? _keys.Zip(_rows) : _children.SelectMany(child => child.RowsIn(isEntered));

    private readonly struct OrdinalKey(string key) : IComparable<string>
    {
        public int CompareTo(string? other) => string.CompareOrdinal(key, other);
    }
}
