using Synod.Contracts.Typed;
using Synod.TypedState.Contract;
using Synod.TypedState.Indexes;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Tables;

/// <summary>Follows a range through the <see cref="ChangeLog"/> of a replica.</summary>
/// <param name="json">Has the types.</param>
/// <param name="range">The range in the first state.</param>
/// <param name="position">The link of that state.</param>
internal sealed class Subscription<T>(StateJson json, RowRange<T> range, ChangeLog.Link position)
    where T : notnull
{
    private readonly (RowFormat Format, RowSpan Span, DeclaredIndex? Index) _range =
        (range.Format, range.Span, range.Index);

    /// <summary>Null after its use, because it keeps the whole first state in memory.</summary>
    private RowRange<T>? _first = range;

    /// <summary>Whether the replica lacks the next transaction. The subscription has ended then.</summary>
    public bool HasGap { get; private set; }

    /// <summary>The first state, and then the next transaction that has changed the range; null if none has.</summary>
    /// <param name="present">The present rows of the replica.</param>
    /// <exception cref="StateFormatException">A row cannot be read.</exception>
    public List<RowChange<T>>? Next(Rows present)
    {
        if (_first is { } first)
        {
            _first = null;
            return [.. first.Select(static row => new RowChange<T>(RowChangeKind.Added, row.Key, default, row.Value))];
        }
        while (position.Revision < present.Revision)
        {
            if (position.Next is not { } next)
            {
                HasGap = true;
                return null;
            }
            position = next;
            if (ChangesIn(next, present) is { } changes)
            {
                return changes;
            }
        }
        return null;
    }

    private List<RowChange<T>>? ChangesIn(ChangeLog.Link transaction, Rows present)
    {
        List<RowChange<T>>? changes = null;
        RowCodec? codec = null;
        foreach (var (key, old, row) in transaction.Changes)
        {
            var (wasIn, isIn) = (Contains(key, old, present), Contains(key, row, present));
            if (wasIn || isIn)
            {
                codec ??= new RowCodec(present, json);
                (changes ??= []).Add(new(
                    !wasIn ? RowChangeKind.Added : isIn ? RowChangeKind.Changed : RowChangeKind.Removed, key.Key,
                    wasIn ? (T)codec.ValueOf(key, old!, _range.Format)! : default,
                    isIn ? (T)codec.ValueOf(key, row!, _range.Format)! : default));
            }
        }
        return changes;
    }

    private bool Contains(RowKey key, Row? row, Rows present) => row is not null && key.Table == _range.Span.Table
        && _range.Span.Contains(_range.Index?.EntryOf(key.Key, row, present) ?? key.Key);
}
