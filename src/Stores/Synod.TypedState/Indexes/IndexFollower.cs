using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Indexes;

/// <summary>
/// Finds the objects of a command whose indexed values were changed in place. An object does not report that, so each
/// scan compares those values. An index on properties with <c>init</c> needs no comparison.
/// </summary>
internal sealed class IndexFollower(DeclaredIndex index)
{
    /// <summary>One for each row and indexed property.</summary>
    private readonly List<Watched> _watched = [];

    /// <summary>By the key of a row, its first place in <see cref="_watched"/>.</summary>
    private readonly SortedDictionary<string, int> _places = new(StringComparer.Ordinal);

    public DeclaredIndex Index => index;

    /// <summary>The number of the command's touched rows that it has seen.</summary>
    public int Touched { get; set; }

    /// <summary>Notes the present values of a row's object, which is null after a removal.</summary>
    public void Watch(RowKey key, object? row)
    {
        if (!index.CanChangeInPlace)
        {
            return;
        }
        if (!_places.TryGetValue(key.Key, out var place))
        {
            place = _watched.Count;
            _places[key.Key] = place;
            CollectionsMarshal.SetCount(_watched, place + index.Properties.Length);
        }
        foreach (var property in index.Properties)
        {
            _watched[place++] = new(key.Key, row, property.Getter, row is null ? null : property.Getter(row));
        }
    }

    /// <summary>The rows with other values than at the last call. A key can repeat.</summary>
    public List<RowKey> ChangedInPlace()
    {
        List<RowKey> changed = [];
        foreach (ref var each in CollectionsMarshal.AsSpan(_watched))
        {
            if (each.Row is not null && each.Getter(each.Row) is var value && !IsSame(value, each.Value))
            {
                each = each with { Value = value };
                changed.Add(new(index.Format.Table, each.Key));
            }
        }
        return changed;
    }

    /// <summary>It compares the bits of structs, because their Equals can ignore what the index orders by.</summary>
    private static bool IsSame(object? one, object? other) =>
        ReferenceEquals(one, other) || RuntimeHelpers.Equals(one, other);

    private readonly record struct Watched(string Key, object? Row, Func<object, object?> Getter, object? Value);
}
