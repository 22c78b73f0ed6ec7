using System.Runtime.CompilerServices;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;

namespace Synod.Contracts.Typed;

/// <summary>
/// Finds the rows of a <see cref="Table{T}"/> by their properties. Texts have their ordinal order, and rows with equal
/// values that of their keys. In an index on several properties, a tuple has values for the first ones.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class TableIndex<T> : IDeclaration
    where T : notnull
{
    private readonly UnitOfWork _work;
    private readonly RowFormat _format;
    private readonly IndexKind _kind;
    private readonly string[] _properties;

    internal TableIndex(UnitOfWork work, RowFormat format, IndexKind kind, string[] properties) =>
        (_work, _format, _kind, _properties) = (work, format, kind, properties);

    RowFormat IDeclaration.Format => _format;

    (IndexKind Kind, string[] Properties)? IDeclaration.Index => (_kind, _properties);

    /// <summary>The rows with a value: <c>Find("ann")</c>, or <c>Find((show, seat))</c>.</summary>
    /// <exception cref="ArgumentException">The value does not have the type of its property.</exception>
    public RowRange<T> Find(object? value)
    {
        var index = _work.Schema.IndexOf(_format.Table, _kind, _properties);
        var prefix = ValuesOf(index, value, isBound: false);
        return Between(index, prefix, RowSpan.After(prefix));
    }

    /// <summary>The rows between two values: <c>Range(10, 20)</c>, or <c>Range((show, 1), (show, 9))</c>.</summary>
    /// <param name="from">The first value; null for the beginning. Rows with null are in no range.</param>
    /// <param name="to">
    /// The value before which the range ends; null for the end. <c>Range((show, 5), (show, null))</c> ends with the
    /// last row of that show.
    /// </param>
    /// <exception cref="ArgumentException">A value does not have the type of its property.</exception>
    public RowRange<T> Range(object? from, object? to)
    {
        var index = _work.Schema.IndexOf(_format.Table, _kind, _properties);
        var start = from is null ? IndexValue.First : ValuesOf(index, from, isBound: true);
        return Between(index, start, to is null ? null : EndOf(index, to, start));
    }

    /// <summary>Null is the lowest value. After the values that both bounds share, it can only mean no end.</summary>
    private static string? EndOf(DeclaredIndex index, object to, string start)
    {
        var end = ValuesOf(index, to, isBound: true);
        var shared = "";
        for (var i = 0; to is ITuple tuple && i < tuple.Length; i++)
        {
            var next = shared + index.Properties[i].ValueOf(tuple[i], isBound: false);
            if (i == tuple.Length - 1 || !start.StartsWith(next, StringComparison.Ordinal))
            {
                return tuple[i] is not null ? end : i == 0 ? null : RowSpan.After(shared);
            }
            shared = next;
        }
        return end;
    }

    private static string ValuesOf(DeclaredIndex index, object? values, bool isBound)
    {
        if (values is not ITuple tuple)
        {
            return index.Properties[0].ValueOf(values, isBound);
        }
        ArgumentOutOfRangeException.ThrowIfGreaterThan(tuple.Length, index.Properties.Length, nameof(values));
        return string.Concat(Enumerable.Range(0, tuple.Length)
            .Select(i => index.Properties[i].ValueOf(tuple[i], isBound && i == tuple.Length - 1)));
    }

    private RowRange<T> Between(DeclaredIndex index, string from, string? to) =>
        new(_work, _format, new(_format.Table, index.Definition.Name, from, to), index);
}
