using System.Runtime.InteropServices;

namespace Synod.Contracts.Typed;

/// <summary>What tells whether a range has changed: a write raises the stamp, and a removal lowers the count.</summary>
/// <param name="Count">The number of rows.</param>
/// <param name="Newest">Their highest stamp.</param>
internal readonly record struct RangeSummary(int Count, ulong Newest);

/// <summary>
/// Rows in the ordinal order of their keys: an immutable, weight-balanced tree. The collections of .NET can neither
/// begin at a key nor summarize a range. A range includes its first key and excludes its last; null is no bound.
/// </summary>
internal sealed class RowTree
{
    /// <summary>A subtree may be this many times as heavy as its sibling. Hirai and Yamamoto prove the pair.</summary>
    private const int Imbalance = 3;
    private const int SingleRotationBelow = 2;

    private readonly string _key;
    private readonly Row _row;
    private readonly RowTree _left;
    private readonly RowTree _right;
    private readonly ulong _newest;

    private RowTree() => (_key, _row, _left, _right, UpgradesMin) = ("", null!, this, this, ushort.MaxValue);

    private RowTree(RowTree left, string key, Row row, RowTree right)
    {
        (_left, _key, _row, _right) = (left, key, row, right);
        Count = left.Count + 1 + right.Count;
        _newest = Math.Max(row.Stamp, Math.Max(left._newest, right._newest));
        var upgrades = ushort.CreateSaturating(row.Upgrades);
        UpgradesMin = Math.Min(upgrades, Math.Min(left.UpgradesMin, right.UpgradesMin));
        UpgradesMax = Math.Max(upgrades, Math.Max(left.UpgradesMax, right.UpgradesMax));
    }

    public static RowTree Empty { get; } = new();

    public int Count { get; }

    /// <summary>The oldest format among the rows.</summary>
    public ushort UpgradesMin { get; }

    public ushort UpgradesMax { get; }

    public IEnumerable<string> Keys => Between(null, null).Select(static entry => entry.Key);

    private long Weight => Count + 1L;

    /// <param name="sorted">Rows with ascending keys.</param>
    public static RowTree Of(List<(string Key, Row Row)> sorted) => Of(CollectionsMarshal.AsSpan(sorted));

    public Row? Find(string key) => NodeOf(key)._row;

    /// <summary>Sets a row, or removes it if it is null.</summary>
    public RowTree With(string key, Row? row) => Count == 0
        ? row is null ? this : new(this, key, row, this)
        : string.CompareOrdinal(key, _key) switch
        {
            < 0 => Balanced(_left.With(key, row), this, _right),
            > 0 => Balanced(_left, this, _right.With(key, row)),
            _ => row is null ? WithoutRoot() : new(_left, _key, row, _right),
        };

    public IEnumerable<(string Key, Row Row)> Between(string? from, string? to, bool isDescending = false)
    {
        Stack<RowTree> path = [];
        for (var next = this; ;)
        {
            while (next.Count > 0)
            {
                var side = next.SideOf(from, to);
                if (side == 0)
                {
                    path.Push(next);
                }
                next = side < 0 || (side == 0 && isDescending) ? next._right : next._left;
            }
            if (!path.TryPop(out var node))
            {
                yield break;
            }
            yield return (node._key, node._row);
            next = isDescending ? node._left : node._right;
        }
    }

    public RangeSummary SummaryOf(string? from, string? to)
    {
        if (Count == 0 || (from is null && to is null))
        {
            return new(Count, _newest);
        }
        if (SideOf(from, to) is not 0 and var side)
        {
            return (side < 0 ? _right : _left).SummaryOf(from, to);
        }
        var (left, right) = (_left.SummaryOf(from, null), _right.SummaryOf(null, to));
        return new(left.Count + 1 + right.Count, Math.Max(_row.Stamp, Math.Max(left.Newest, right.Newest)));
    }

    /// <summary>The rows that were written after a revision, in no order.</summary>
    public IEnumerable<(string Key, Row Row)> WrittenAfter(ulong revision) =>
        Nodes(node => node._newest > revision).Where(entry => entry.Row.Stamp > revision);

    /// <summary>The rows that another version of this tree lacks, in no order. It skips what the two share.</summary>
    public IEnumerable<(string Key, Row Row)> Except(RowTree other) =>
        Nodes(node => other.NodeOf(node._key) != node)
            .Where(entry => !ReferenceEquals(other.Find(entry.Key), entry.Row));

    private static RowTree Of(ReadOnlySpan<(string Key, Row Row)> sorted)
    {
        var middle = sorted.Length / 2;
        return sorted.IsEmpty
            ? Empty
            : new(Of(sorted[..middle]), sorted[middle].Key, sorted[middle].Row, Of(sorted[(middle + 1)..]));
    }

    private static RowTree Join(RowTree left, RowTree root, RowTree right) => new(left, root._key, root._row, right);

    /// <summary>Joins subtrees that were in balance before one of them gained or lost a row.</summary>
    private static RowTree Balanced(RowTree left, RowTree root, RowTree right)
    {
        if (right.Weight > Imbalance * left.Weight)
        {
            var (inner, outer) = (right._left, right._right);
            return inner.Weight < SingleRotationBelow * outer.Weight
                ? Join(Join(left, root, inner), right, outer)
                : Join(Join(left, root, inner._left), inner, Join(inner._right, right, outer));
        }
        if (left.Weight > Imbalance * right.Weight)
        {
            var (inner, outer) = (left._right, left._left);
            return inner.Weight < SingleRotationBelow * outer.Weight
                ? Join(outer, left, Join(inner, root, right))
                : Join(Join(outer, left, inner._left), inner, Join(inner._right, root, right));
        }
        return Join(left, root, right);
    }

    private RowTree WithoutRoot()
    {
        var next = _right;
        while (next._left.Count > 0)
        {
            next = next._left;
        }
        return next.Count == 0 ? _left : Balanced(_left, next, _right.With(next._key, null));
    }

    private RowTree NodeOf(string key)
    {
        var node = this;
        while (node.Count > 0 && string.CompareOrdinal(key, node._key) is not 0 and var order)
        {
            node = order < 0 ? node._left : node._right;
        }
        return node;
    }

    /// <summary>Negative if this row is before the range, positive if it is after it.</summary>
    private int SideOf(string? from, string? to) => from is not null && string.CompareOrdinal(_key, from) < 0 ? -1
        : to is not null && string.CompareOrdinal(_key, to) >= 0 ? 1
        : 0;

    private IEnumerable<(string Key, Row Row)> Nodes(Func<RowTree, bool> isEntered)
    {
        for (var rest = new Stack<RowTree>([this]); rest.TryPop(out var node);)
        {
            if (node.Count > 0 && isEntered(node))
            {
                yield return (node._key, node._row);
                rest.Push(node._right);
                rest.Push(node._left);
            }
        }
    }
}
